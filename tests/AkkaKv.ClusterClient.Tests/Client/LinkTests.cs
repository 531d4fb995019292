using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit.Xunit;
using AkkaKv.Api;
using AkkaKv.ClusterClient.Links;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.ClusterClient.Tests.Client;

/// <summary>The two ends of a link, with the test as the network between them.</summary>
public sealed class LinkTests : TestKit
{
    private const int FrameBytes = FrameSize.Min;

    private readonly Host _host = new();
    private readonly IActorRef _client;
    private readonly IActorRef _gateway;
    private readonly List<KvFrame> _frames = [];

    // The ends run on the test's thread, so a step is over when its call returns.
    public LinkTests()
        : base(ConfigurationFactory.ParseString("akka.loglevel = WARNING").WithFallback(AkkaKvClusterClient.Config))
    {
        _client = ActorOfAsTestActorRef<ClientEnd>(Props.Create(() => new ClientEnd(TestActor, FrameBytes)));
        _gateway = ActorOfAsTestActorRef<GatewayEnd>(Props.Create(() => new GatewayEnd(_host, TestActor, FrameBytes)));
    }

    [Fact]
    public async Task Calls_that_wait_together_share_one_frame_in_each_direction()
    {
        ((IInternalActorRef)_client).Suspend();
        LinkCall[] calls = [.. Enumerable.Range(0, 100).Select(number => Begin([(byte)number]))];
        ((IInternalActorRef)_client).Resume();
        await CarryAsync();

        _frames.Select(frame => frame.Parts.Count).ShouldBe([100, 100]);
        (await Task.WhenAll(calls.Select(EchoOfAsync))).Select(echo => (int)echo.Single()).ShouldBe(Enumerable.Range(0, 100));
    }

    [Theory]
    [InlineData(FrameBytes - 200)]
    [InlineData(FrameBytes)]
    [InlineData(3_000_000)]
    public async Task A_value_of_any_size_travels_in_frames_that_fit(int bytes)
    {
        byte[] value = new byte[bytes];
        new Random(bytes).NextBytes(value);

        LinkCall call = Begin(value);
        await CarryAsync();

        (await EchoOfAsync(call)).AsSpan().SequenceEqual(value).ShouldBeTrue();
        _frames.Max(frame => Sys.Serialization.Serialize(frame).Length).ShouldBeLessThanOrEqualTo(FrameBytes + 16);
        _host.HeldBytes.ShouldBe(0);
    }

    [Fact]
    public async Task Without_receipts_only_sixteen_pieces_leave()
    {
        Begin(new byte[3_000_000]);

        await CarryAsync(loses: _ => true);

        _frames.Count.ShouldBe(16);
    }

    [Fact]
    public async Task Eight_pieces_share_a_receipt()
    {
        Begin(new byte[20 * FrameBytes]);

        await CarryAsync();

        // The request and its echo have 21 pieces each.
        _frames.SelectMany(frame => frame.Parts).Count(part => part.Manifest.Length == 0).ShouldBe(2 * 3);
    }

    [Fact]
    public async Task A_request_that_has_lost_a_piece_never_runs_and_frees_its_memory()
    {
        LinkCall lost = Begin(new byte[1_000_000]);
        await CarryAsync(loses: frame => frame == 1);
        LinkCall next = Begin([7]);
        await CarryAsync();

        (lost.Task.IsCompleted, _host.Requests, _host.HeldBytes).ShouldBe((false, 1, 0));
        (await EchoOfAsync(next)).ShouldBe([7]);
    }

    [Fact]
    public async Task A_refused_request_sends_no_further_pieces()
    {
        _host.Refusal = new KvError(KvErrorCode.Busy, "No memory.", Retryable: true);

        LinkCall call = Begin(new byte[3_000_000]);
        await CarryAsync();

        (await ReplyOfAsync(call)).ShouldBeOfType<KvFailure>().Error.ShouldBe(_host.Refusal);
        (_frames.Count, _host.Requests).ShouldBe((17, 0));
    }

    [Fact]
    public async Task A_malformed_part_gets_a_failure_and_spoils_no_other()
    {
        LinkCall call = Begin([7]);
        KvFrame frame = await ExpectMsgAsync<KvFrame>();

        _gateway.Tell(frame with { Parts = [new(1, "put1", 2, 0, new byte[] { 255, 255 }), new(2, "put1", -5, 9, new byte[3]), .. frame.Parts] });
        await CarryAsync();

        (await EchoOfAsync(call)).ShouldBe([7]);
        _frames.SelectMany(one => one.Parts).Select(part => part.Manifest).ShouldBe(["failure1r", "get1r"]);
    }

    private static Task<IKvMessage> ReplyOfAsync(LinkCall call) => call.Task.WaitAsync(TimeSpan.Zero);

    private static async Task<byte[]> EchoOfAsync(LinkCall call) => (await ReplyOfAsync(call)).ShouldBeOfType<KvGetResponse>().Siblings[0].Value.ToArray();

    private LinkCall Begin(byte[] value)
    {
        var call = new LinkCall(new KvPut("b", "k", value));
        _client.Tell(call);
        return call;
    }

    private async Task CarryAsync(Func<int, bool>? loses = null)
    {
        while (HasMessages)
        {
            _frames.Add(await ExpectMsgAsync<KvFrame>());
            if (loses?.Invoke(_frames.Count - 1) is not true)
                (LastSender.Path.Equals(_client.Path) ? _gateway : _client).Tell(_frames[^1]);
        }
    }

    /// <summary>Answers a put with its value.</summary>
    private sealed class Host : ILinkHost
    {
        public KvError? Refusal { get; set; }

        public int Requests { get; private set; }

        public int HeldBytes { get; private set; }

        public bool TryAnswer(IKvMessage request, Action<IKvMessage> reply)
        {
            if (request is not KvPut put)
                return false;
            Requests++;
            reply(new KvGetResponse([new Sibling("1.1", put.Put.Value, null, null, null)], null, null));
            return true;
        }

        public KvResult<IDisposable> HoldRequest(int bytes) => Refusal ?? HoldResponse(bytes);

        public KvResult<IDisposable> HoldResponse(int bytes)
        {
            HeldBytes += bytes;
            return KvResult<IDisposable>.Success(new Held(this, bytes));
        }

        private sealed class Held(Host host, int bytes) : IDisposable
        {
            public void Dispose() => host.HeldBytes -= bytes;
        }
    }
}
