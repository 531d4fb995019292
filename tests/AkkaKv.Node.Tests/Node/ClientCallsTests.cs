using System.Reflection;
using AkkaKv.Api;
using AkkaKv.Node.Services;

namespace AkkaKv.Node.Tests.Node;

public sealed class ClientCallsTests
{
    private static readonly KvError Busy = NodeErrors.Busy("node-1");
    private static readonly KvError Unknown = NodeErrors.NoResponse("It timed out.", isRead: false);
    private static readonly KvError Refused = new(KvErrorCode.InsufficientStorage, "The disk is full.");
    private static readonly StrongRequest Write = new("strong:b", [new StrongStep(StepKind.Put, new byte[1])]);

    [Fact]
    public async Task A_write_is_repeated_only_while_it_was_not_attempted() =>
        (await RunAsync(Write, Busy, Busy, Unknown, Refused)).ShouldBe((Unknown, 3));

    [Fact]
    public async Task A_write_with_an_id_is_repeated_and_a_later_refusal_leaves_its_outcome_unknown() =>
        (await RunAsync(Write with { Id = "1" }, Unknown, Busy, Refused, Busy)).ShouldBe((Unknown, 3));

    [Fact]
    public async Task The_timeout_of_a_call_ends_its_wait() =>
        (await RunAsync(Write with { Timeout = TimeSpan.FromMilliseconds(1) }, Busy, Refused)).ShouldBe((Busy, 1));

    [Fact]
    public async Task A_client_waits_for_a_starting_node_while_a_protocol_is_refused()
    {
        IAkkaKvNode node = DispatchProxy.Create<IAkkaKvNode, FailingNode>();
        ((FailingNode)node).Errors = new([Refused]);
        var api = new InProcessNode();

        ValueTask<KvResult<StrongResult>> waiting = InProcessNode.ClientOf(api).ExecuteAsync(Write, default);
        (await api.ExecuteAsync(Write, default)).Error!.Code.ShouldBe(KvErrorCode.NotReady);
        api.Lifecycle.Open(node);

        (await waiting).Error.ShouldBe(Refused);
    }

    private static async Task<(KvError? Error, int Attempts)> RunAsync(StrongRequest request, params KvError[] errors)
    {
        IAkkaKvNode node = DispatchProxy.Create<IAkkaKvNode, FailingNode>();
        Queue<KvError> left = ((FailingNode)node).Errors = new(errors);
        var api = new InProcessNode();
        api.Lifecycle.Open(node);
        KvResult<StrongResult> result = await InProcessNode.ClientOf(api).ExecuteAsync(request, default);
        return (result.Error, errors.Length - left.Count);
    }

    public class FailingNode : DispatchProxy
    {
        internal Queue<KvError> Errors { get; set; } = [];

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args) =>
            new ValueTask<KvResult<StrongResult>>(Errors.Dequeue());
    }
}
