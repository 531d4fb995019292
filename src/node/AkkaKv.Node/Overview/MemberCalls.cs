using System.Text.Json;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.PeerCalls;
using AkkaKv.Serving.Overview;

namespace AkkaKv.Node.Overview;

/// <summary>Carries requests to the <see cref="MemberService"/> of any member.</summary>
internal sealed class MemberCalls(NodePeers peers, MemberService local)
{
    private const int ServedMax = 64;

    private static readonly TimeSpan PassedOnTimeout = TimeSpan.FromSeconds(4);

    private int _served;

    public static MemberResponse Unreachable { get; } = new(Failure: "It is unreachable. Check that it runs.");

    public IReadOnlyList<string> ReachablePeers => peers.ReachablePeers;

    public bool Reaches(string member) => member == peers.Self || peers.Reaches(new NodeId(member));

    public async Task<MemberResponse> CallAsync(string member, MemberRequest request, TimeSpan timeout)
    {
        if (member == peers.Self)
            return await local.ServeAsync(request);
        byte[] call = JsonSerializer.SerializeToUtf8Bytes(request, MemberJson.Default.MemberRequest);
        ReadOnlyMemory<byte>? response = await peers.OverviewOfAsync(member, call, timeout);

        // The response arrives on an event loop.
        await Task.Yield();
        if (response is { IsEmpty: false } json && Decode(json.Span) is { } decoded)
            return decoded;
        if (!peers.ReachablePeers.Contains(member))
            return Unreachable;
        return new(Failure: response is null
            ? "It did not respond in time. Check its load."
            : "It has declined the request. Check its load.");
    }

    /// <summary>Starts on an event loop, and never throws.</summary>
    public async Task<ReadOnlyMemory<byte>> ServeAsync(ReadOnlyMemory<byte> call)
    {
        try
        {
            if (Interlocked.Increment(ref _served) > ServedMax)
                return default;
            await Task.Yield();
            MemberRequest? request = JsonSerializer.Deserialize(call.Span, MemberJson.Default.MemberRequest);
            if (request?.PassedOn is { Members: [var member] } order)
                return Encode(Reaches(member) ? await CallAsync(member, new(Backup: order), PassedOnTimeout) : Unreachable);
            return request is null ? default : Encode(await local.ServeAsync(request));
        }
        catch (Exception cause)
        {
            // An exception would stop the node, which a report must never do. The operator sees the text.
            return Encode(new(Failure: $"The request has failed there: {cause.Message}"));
        }
        finally
        {
            Interlocked.Decrement(ref _served);
        }
    }

    private static byte[] Encode(MemberResponse response) =>
        JsonSerializer.SerializeToUtf8Bytes(response, MemberJson.Default.MemberResponse);

    private static MemberResponse? Decode(ReadOnlySpan<byte> response)
    {
        try
        {
            return JsonSerializer.Deserialize(response, MemberJson.Default.MemberResponse);
        }
        catch (JsonException)
        {
            return new(Failure: "This node cannot read its response. Run the same release on all members.");
        }
    }
}
