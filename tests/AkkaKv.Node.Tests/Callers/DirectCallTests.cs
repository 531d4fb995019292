using AkkaKv.Core.Kernel;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Tests.Support;

namespace AkkaKv.Node.Tests.Callers;

/// <summary>On a node with logs, a caller on the event loop reaches the origin without the inbox.</summary>
public sealed class DirectCallTests
{
    [Theory]
    [InlineData(ActorRole.Origin, true)]
    [InlineData(ActorRole.Gateway, false)]
    public async Task Only_the_origin_replies_before_the_call_returns(ActorRole role, bool isAtOnce)
    {
        await using TestNode node = NodeOf("a");
        node.Runtime.Spawn(role, 0, () => new ScriptActor((context, message) => context.Send(((Question)message).ReplyTo, new Answer(7))));
        node.Runtime.Start();

        Task<Message> reply = await OnLoopAsync(node, () =>
        {
            Task<Message> asked = Ask(node, role);
            return asked.IsCompleted == isAtOnce ? asked : Task.FromResult<Message>(new Go());
        });

        (await reply.WaitAsync(Waiting.Max)).ShouldBe(new Answer(7));
        (await Ask(node, role).WaitAsync(Waiting.Max)).ShouldBe(new Answer(7), "a caller on another thread uses the inbox");
    }

    [Fact]
    public async Task The_messages_of_a_call_after_a_turn_leave_without_further_input()
    {
        await using TestNode a = NodeOf("a", "b"), b = NodeOf("b", "a");
        var receiver = new CollectingActor(1);
        var release = new TaskCompletionSource<Address>(TaskCreationOptions.RunContinuationsAsynchronously);
        a.Runtime.Spawn(ActorRole.Groups, 0, () => new ScriptActor((context, message) => context.Send(b.At(ActorRole.Groups, 0), message)));
        a.Runtime.Spawn(ActorRole.Origin, 0, () => new ScriptActor((context, message) =>
        {
            if (message is Question question)
                release.SetResult(question.ReplyTo);
            else
                context.Send(release.Task.Result, new Answer(1));
        }));
        b.Runtime.Spawn(ActorRole.Groups, 0, () => receiver);
        await TestCluster.StartAsync(a, b);

        Task calling = CallAfterReplyAsync();
        await release.Task.WaitAsync(Waiting.Max);
        a.Runtime.TryPost(a.At(ActorRole.Origin, 0), new Go()).ShouldBeTrue();

        await calling.WaitAsync(Waiting.Max);
        (await receiver.All).ShouldBe([new Note(1, 2)]);

        async Task CallAfterReplyAsync()
        {
            await Ask(a, ActorRole.Origin).ConfigureAwait(false);
            ((INodeRuntime)a.Runtime).TryCall(a.At(ActorRole.Groups, 0), new Note(1, 2)).ShouldBeTrue();
        }
    }

    private static TestNode NodeOf(string name, params string[] peers) =>
        new(name, peers, options => options with { RunCallersAsynchronously = false });

    private static Task<Message> Ask(TestNode node, ActorRole role) => ((INodeRuntime)node.Runtime)
        .TryAskAtOnce(node.At(role, 0), 0, static (_, to) => new Question(1, to), default, out ValueTask<Message> reply)
        ? reply.AsTask()
        : throw new InvalidOperationException("The node has refused a request.");

    private static Task<T> OnLoopAsync<T>(TestNode node, Func<T> work)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Runtime.Loops[0].TryExecute(new Akka.Dispatch.ActionRunnable(() => done.SetResult(work()))).ShouldBeTrue();
        return done.Task.WaitAsync(Waiting.Max);
    }
}
