using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Gateway;

/// <summary>Runs an operation that no leader can order, as a read and a write by the request's own quorums. See ADR 102.</summary>
/// <remarks>The write replaces only what the read has found. A command whose result a concurrent one could undo is refused.</remarks>
/// <param name="deadline">On the monotonic clock.</param>
public sealed class UnorderedCoordinator(OrderedCall call, GatewayOptions settings, TimeSpan deadline) : Actor
{
    private static readonly TimeSpan TimeoutMin = TimeSpan.FromMilliseconds(1);

    private bool _isWriting;
    private CausalContext? _seen;
    private CommandEffect? _effect;
    private PutRequest? _put;

    private RequestPlan Plan => call.Plan;

    // A command that writes, or a write that counts as one.
    private bool ChangesKey => call.Need == OrderNeed.UnlessMerging;

    public override void Start(IActorContext context)
    {
        _seen = (call.Request as GatewayPutRequest)?.Put.Context;
        if (call.Need == OrderNeed.Required)
            Fail(context, OrderErrors.NoMajority());
        else if (call.Request is GatewayPutRequest { Put.ContentType: ContentTypes.Update, Options.Order: WriteOrder.Concurrent } update)
            Write(context, update.Put); // It merges, and its own context says what it removes.
        else
            Read(context);
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case GetResponse { Result.Error: { } error }: Fail(context, error); break;
            case GetResponse read: OnRead(context, read.Result.Value); break;
            case PutResponse { Result.Error: { } error } when _isWriting: OnWriteFailed(context, error); break;
            case PutResponse written when _isWriting: OnWritten(context, written.Result.Value); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    private void Read(IActorContext context)
    {
        CommandQuery? atOwner = call.Operation is CommandOperation { Overwrites: false } command ? QueryOf(command) : null;
        RequestOptions read = OptionsOf(context) with
        {
            R = RepliesOfLoneWriter() ?? call.Request.Options.R,
            WithoutContext = false,
            WithoutValues = call.Operation is WriteOperation || call.Operation.Overwrites,
            ForCommands = atOwner is null,
            Part = atOwner is null ? null : new PartQuery { Command = atOwner },
            ObjectBytesMax = 0,
        };
        context.Send(Plan.Gateway, new GatewayGetRequest(call.Request.Key, read, context.Self, Plan.Key));
    }

    // With a W of 1 the user has chosen that one node is enough for a write. So its read must not fail for lack of R nodes.
    private int? RepliesOfLoneWriter()
    {
        Quorum own = settings.With(Plan.Ring.Buckets).QuorumOf(call.Request.Key.Bucket, call.Request.Options, Plan.Ring.ReplicaCount);
        return ChangesKey && own.W == 1 && Plan.With(own) is var plain && plain.Shortage(own.R) is not null
            ? Math.Max(1, plain.ReachableOwners)
            : null;
    }

    private void OnRead(IActorContext context, EntrySnapshot entry)
    {
        (_seen, long now) = (entry.Context, context.ClusterNow.ToUnixTimeMilliseconds());
        switch (call.Operation)
        {
            case CommandOperation { Overwrites: true } command:
                OnRan(context, CommandQueries.Run(QueryOf(command), found: [], _seen is not null, now, reservedBytes: 0));
                break;
            case CommandOperation: OnRan(context, entry.Part ?? ValuePart.Absent); break;
            default: Write(context, (call.Request as GatewayPutRequest)?.Put); break;
        }
    }

    private void OnRan(IActorContext context, KvResult<ValuePart> run)
    {
        _effect = run.ValueOrDefault?.Effect;
        if (_effect is not { Merges: true })
            Fail(context, run.Error ?? OrderErrors.NoMajority());
        else if (_effect.IsChanged)
            Write(context, _effect.Put);
        else
            End(context, new GatewayOperationResponse(new OperationResult(_effect.Reply)));
    }

    private CommandQuery QueryOf(CommandOperation command) =>
        new(command.Parts, command.IsResp3, settings.Limits.ValueBytesMax, (ulong)deadline.Ticks);

    /// <param name="put">Null deletes the key.</param>
    private void Write(IActorContext context, PutRequest? put)
    {
        RequestOptions options = OptionsOf(context) with { Yields = ChangesKey };
        (_isWriting, _put, EntryKey key) = (true, put, call.Request.Key);
        context.Count(Counter.UnorderedWrites);
        if (put is not null)
            context.Send(Plan.Gateway, new GatewayPutRequest(key, put with { Context = _seen }, options, context.Self, Plan.Key));
        else if (_seen is not null)
            context.Send(Plan.Gateway, new GatewayDeleteRequest(key, _seen, options, context.Self, Plan.Key));
        else // A delete without a context would remove what others have written since the read.
            OnWritten(context, new WriteReceipt(Tag: null, Context: null, Siblings: 0, Quorum: null));
    }

    private void OnWriteFailed(IActorContext context, KvError error)
    {
        // The value has expired since the command ran.
        if (ChangesKey && error is { Outcome: KvOutcome.NotAttempted, Code: KvErrorCode.InvalidMetadata }
            && _put?.ExpiresAt <= context.ClusterNow)
            Write(context, put: null);
        else
            Fail(context, error);
    }

    private void OnWritten(IActorContext context, WriteReceipt receipt)
    {
        var result = new OperationResult(_effect?.Reply ?? default)
        {
            Change = CommandRun.KindOf(_put is null, _put?.ContentType),
            SiblingsReplaced = _effect?.SiblingsReplaced ?? 0,
        };
        End(context, call.Operation is WriteOperation ? new PutResponse(receipt) : new GatewayOperationResponse(result, receipt));
    }

    private RequestOptions OptionsOf(IActorContext context) => call.Request.Options with
    {
        KeepsSiblings = true,
        IsCommand = false,
        Timeout = deadline - context.Now > TimeoutMin ? deadline - context.Now : TimeoutMin,
    };

    private void Fail(IActorContext context, KvError error) => End(context, call.ResponseOf(error));

    private void End(IActorContext context, Message response)
    {
        call.End(context, response, latency: null);
        context.Stop();
    }
}
