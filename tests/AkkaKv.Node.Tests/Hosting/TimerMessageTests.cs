using System.Reflection;
using Akka.Actor;
using Akka.Event;
using Akka.TestKit.Xunit;
using AkkaKv.Node.Members;

namespace AkkaKv.Node.Tests.Hosting;

/// <summary>A timer may fire while its actor stops. Its message must not appear in the log as a dead letter.</summary>
public sealed class TimerMessageTests : TestKit
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    public static TheoryData<Type> ActorsWithTimers =>
        [.. typeof(MemberEventActor).Assembly.GetTypes().Where(typeof(IWithTimers).IsAssignableFrom)];

    [Theory]
    [MemberData(nameof(ActorsWithTimers))]
    public async Task A_tick_in_the_mailbox_of_a_stopped_actor_is_not_logged(Type actor)
    {
        Type type = actor.GetNestedTypes(BindingFlags.NonPublic).Single(nested => nested.Name.EndsWith("Tick", StringComparison.Ordinal));
        object tick = Activator.CreateInstance(type)!;
        Sys.EventStream.Subscribe(TestActor, typeof(AllDeadLetters));

        Sys.ActorOf(Props.Create(() => new StoppingActor(tick)));

        (await ExpectMsgAsync<AllDeadLetters>(Patience)).ShouldBeOfType<SuppressedDeadLetter>();
    }

    private sealed class StoppingActor(object tick) : UntypedActor, IWithTimers
    {
        public ITimerScheduler Timers { get; set; } = null!;

        protected override void PreStart()
        {
            Timers.StartSingleTimer(tick, tick, TimeSpan.FromMilliseconds(1));
            var cell = (ActorCell)Context;
            SpinWait.SpinUntil(() => cell.HasMessages, Patience);
            Context.Stop(Self);
        }

        protected override void OnReceive(object message) => Unhandled(message);
    }
}
