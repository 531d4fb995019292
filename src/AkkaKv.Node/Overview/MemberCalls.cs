using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Overview;

namespace AkkaKv.Node.Overview;

/// <summary>Carries requests to the <see cref="MemberService"/> of any member: a byte for the format, then JSON.</summary>
internal sealed class MemberCalls(INodeRelay relay, MemberService local)
{
    // No other call of the relay and no other response begins with this byte. An earlier release declines the call.
    private const byte Format = 2;
    private const int ServedMax = 64;

    private int _served;

    public static MemberResponse Unreachable { get; } = new(Failure: "It is unreachable. Check that it runs.");

    public static bool IsCall(ReadOnlyMemory<byte> payload) => payload.Span is [Format, ..];

    public async Task<MemberResponse> CallAsync(string member, MemberRequest request, TimeSpan timeout)
    {
        if (member == relay.Self)
            return await local.ServeAsync(request);
        byte[] call = [Format, .. JsonSerializer.SerializeToUtf8Bytes(request, OverviewJson.Default.MemberRequest)];
        byte[]? response = (await relay.CallAsync(member, call, timeout)).ValueOrDefault;

        // The response arrives on an event loop.
        await Task.Yield();
        if (Decode(response) is { } decoded)
            return decoded;
        if (!relay.ReachablePeers.Contains(member))
            return Unreachable;
        return new(Failure: response is null
            ? "It did not respond in time. Check its load."
            : "It has declined the request. If it runs an earlier release, upgrade it.");
    }

    /// <summary>Starts on an event loop, and never throws.</summary>
    public async Task<ReadOnlyMemory<byte>> ServeAsync(ReadOnlyMemory<byte> call)
    {
        try
        {
            if (Interlocked.Increment(ref _served) > ServedMax)
                return default;
            await Task.Yield();
            MemberRequest? request = JsonSerializer.Deserialize(call.Span[1..], OverviewJson.Default.MemberRequest);
            return request is null ? default : Encode(await local.ServeAsync(request));
        }
#pragma warning disable CA1031 // An exception would stop the node, which a report must never do. The operator sees the text.
        catch (Exception cause)
#pragma warning restore CA1031
        {
            return Encode(new(Failure: $"The request has failed there: {cause.Message}"));
        }
        finally
        {
            Interlocked.Decrement(ref _served);
        }
    }

    private static byte[] Encode(MemberResponse response) =>
        [Format, .. JsonSerializer.SerializeToUtf8Bytes(response, OverviewJson.Default.MemberResponse)];

    private static MemberResponse? Decode(ReadOnlySpan<byte> response)
    {
        try
        {
            return response is [Format, .. var json] ? JsonSerializer.Deserialize(json, OverviewJson.Default.MemberResponse) : null;
        }
        catch (JsonException)
        {
            return new(Failure: "This node cannot read its response. Run the same release on all members.");
        }
    }
}
