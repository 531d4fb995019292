using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit.Xunit;
using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.ClusterClient.Serialization;
using AkkaKv.ClusterClient.Tests.Messages;

namespace AkkaKv.ClusterClient.Tests.Serialization;

/// <summary>Messages through the serializer that an actor system with <see cref="KvMessageConfig"/> uses.</summary>
public sealed class RoundTripTests() : TestKit(Settings)
{
    private static Config Settings { get; } = ConfigurationFactory
        .ParseString("akka { loglevel = WARNING, actor.serialize-messages = on }")
        .WithFallback(KvMessageConfig.Config);

    public static TheoryData<string> Names => [.. AllMessages.Named.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_message_is_read_as_it_was_written(string name)
    {
        IKvMessage message = AllMessages.Named[name];
        var serializer = Sys.Serialization.FindSerializerFor(message).ShouldBeOfType<KvSerializer>();
        object read = Sys.Serialization.Deserialize(serializer.ToBinary(message), serializer.Identifier, serializer.Manifest(message));
        MessageText.Of((IKvMessage)read).ShouldBe(MessageText.Of(message));
    }

    [Theory]
    [InlineData("expired", "expired")]
    [InlineData("of-a-later-release", null)]
    [InlineData("", null)]
    public void An_error_keeps_a_known_cause(string sent, string? read)
    {
        V1.Error error = Protos.Of(new KvError(KvErrorCode.InvalidMetadata, "any text") { CauseName = sent });

        error.Cause.ShouldBe(read ?? "");
        Parts.FromProto(new V1.Error(error) { Cause = sent })!.CauseName.ShouldBe(read);
    }

    [Theory]
    [InlineData(WriteOrder.Concurrent)]
    [InlineData(WriteOrder.Replace)]
    [InlineData(WriteOrder.IfUnchanged)]
    [InlineData((WriteOrder)7)]
    public void A_write_keeps_its_order(WriteOrder order)
    {
        var serializer = new KvSerializer((ExtendedActorSystem)Sys);
        var options = new RequestOptions { Order = order };
        var delete = new KvDelete("b", "k") { Options = options };

        var put = (KvPut)Copy(new KvPut("b", "k", new byte[1]) { Options = options });

        put.Options.ShouldBe(options);
        put.Put.LastWriteWins.ShouldBeNull();
        Copy(delete).ShouldBe(delete);

        object Copy(IKvMessage message) => serializer.FromBinary(serializer.ToBinary(message), serializer.Manifest(message));
    }

    [Fact]
    public void Every_property_of_a_step_and_of_its_result_is_tested()
    {
        UnsetOf(AllMessages.StepInBucket, new StrongStep(default, default)).ShouldBeEmpty();
        UnsetOf(AllMessages.Result, new StepResult(0)).ShouldBeEmpty();

        static IEnumerable<string> UnsetOf<T>(T sample, T empty) =>
            typeof(T).GetProperties().Where(one => one.CanWrite && Equals(one.GetValue(sample), one.GetValue(empty))).Select(one => one.Name);
    }

    [Fact]
    public void A_correlation_id_has_a_limit() =>
        Should.Throw<ArgumentException>(() => new KvGet("b", "k") { CorrelationId = new string('x', 257) }).Message.ShouldContain("256");

    [Fact]
    public void Every_kind_of_message_is_tested() =>
        KvMessageKinds.Names.Except(AllMessages.Named.Values.Select(new KvSerializer((ExtendedActorSystem)Sys).Manifest)).ShouldBeEmpty();

    [Theory]
    [MemberData(nameof(Names))]
    public void Messages_arrive_where_every_message_is_serialized(string name)
    {
        IActorRef echo = Sys.ActorOf(Props.Create<Echo>());
        echo.Tell(AllMessages.Named[name], TestActor);
        MessageText.Of(ExpectMsg<IKvMessage>()).ShouldBe(MessageText.Of(AllMessages.Named[name]));
    }

    [Fact]
    public void An_unknown_message_can_be_sent_on_unchanged()
    {
        var serializer = new KvSerializer((ExtendedActorSystem)Sys);
        byte[] bytes = [0x08, 7, 0x12, 1, 255];
        TestActor.Tell(serializer.FromBinary(bytes, "scan2"), ActorRefs.NoSender);
        var unknown = ExpectMsg<KvUnknown>();
        (serializer.Manifest(unknown), unknown.Version, unknown.IsRequest).ShouldBe(("scan2", 7, true));
        serializer.ToBinary(unknown).ShouldBe(bytes);
    }

    [Fact]
    public void Timeouts_below_a_millisecond_are_rounded_up()
    {
        var get = new KvGet("b", "k") { Options = new RequestOptions(Timeout: TimeSpan.FromTicks(1)) };
        ReadBack(get).ShouldBeOfType<KvGet>().Options.Timeout.ShouldBe(TimeSpan.FromMilliseconds(1));
    }

    [Fact]
    public void A_request_that_the_gateway_must_refuse_arrives_there()
    {
        ReadBack(new KvGet("größe", "")).ShouldBe(new KvGet("größe", ""));
        ReadBack(new KvGet(new EntryKey("", new byte[40_000]))).ShouldBeOfType<KvGet>().Key.Name.Length.ShouldBe(40_000);
        var options = new RequestOptions(-1, 0, int.MaxValue, Timeout: TimeSpan.FromMilliseconds(-5));
        ReadBack(new KvDelete("b", "k") { Options = options }).ShouldBeOfType<KvDelete>().Options.ShouldBe(options);
    }

    private object ReadBack(IKvMessage message)
    {
        var serializer = new KvSerializer((ExtendedActorSystem)Sys);
        return serializer.FromBinary(serializer.ToBinary(message), serializer.Manifest(message));
    }

    private sealed class Echo : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(message);
    }
}
