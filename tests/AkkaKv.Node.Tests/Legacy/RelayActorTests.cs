using AkkaKv.Core.Kernel;
using AkkaKv.Core.Legacy;
using AkkaKv.Core.Membership;
using AkkaKv.Node.Legacy;

namespace AkkaKv.Node.Tests.Legacy;

public sealed class RelayActorTests
{
    private readonly Side _sender = new("a") { Now = TimeSpan.FromHours(1) };
    private readonly Side _owner = new("b") { Now = TimeSpan.FromHours(5) };

    [Theory]
    [InlineData(0.9, 1)]
    [InlineData(1.0, 0)]
    [InlineData(-3600, 0)]
    public void A_call_is_not_served_after_a_pause_or_by_another_process(double secondsLater, int served)
    {
        Message request = Call();
        _owner.Now += TimeSpan.FromSeconds(secondsLater);
        _owner.Receive(request);
        _owner.Served.ShouldBe(served);
    }

    [Fact]
    public void A_call_is_reported_lost_only_when_it_can_no_longer_start()
    {
        Call();
        _sender.Now += TimeSpan.FromMilliseconds(300);
        _sender.Receive(Side.Reaching("a")).ShouldBeNull();

        _sender.Timer.Delay.ShouldBe(TimeSpan.FromMilliseconds(700));
        _sender.Now += _sender.Timer.Delay;
        _sender.Receive(_sender.Timer.Message).ShouldBeOfType<RelayLost>();
    }

    // The first attempt only learns the owner's clock.
    private Message Call()
    {
        _sender.Receive(Side.Reaching("a", "b"));
        var caller = new Address(_sender.Self.Node, ActorRole.Caller, 7);
        Message first = _sender.Receive(new RelayCallRequest(_owner.Self.Node, new byte[1], TimeSpan.FromSeconds(6), caller))!;
        return _sender.Receive(_owner.Receive(first)!)!;
    }

    private sealed class Side : IActorContext
    {
        private readonly RelayActor _actor;
        private Message? _sent;

        public Side(string name)
        {
            Self = new Address(new NodeId(name), ActorRole.Relay, 0);
            _actor = new RelayActor(_ => Served++, _ => throw new NotSupportedException());
        }

        public Address Self { get; }

        public TimeSpan Now { get; set; }

        public DateTimeOffset WallNow => default;

        public RandomSource Random { get; } = new(1);

        public int Served { get; private set; }

        public (TimeSpan Delay, Message Message) Timer { get; private set; }

        public static ReachabilityChanged Reaching(params string[] names) =>
            new(new ReachabilitySnapshot(1, names.Select(name => new NodeId(name)).ToHashSet()));

        /// <returns>The message that the actor sends in turn, if any.</returns>
        public Message? Receive(Message message)
        {
            _sent = null;
            _actor.Receive(this, message);
            return _sent;
        }

        public void Send(Address to, Message message) => _sent = message;

        public TimerId StartTimer(TimeSpan delay, Message message)
        {
            Timer = (delay, message);
            return default;
        }

        public void CancelTimer(TimerId timer) => Timer = default;

        public Address Spawn(ActorRole role, Actor actor) => throw new NotSupportedException();

        public void Stop() => throw new NotSupportedException();

        public void Count(Counter counter, long amount = 1) => throw new NotSupportedException();
    }
}
