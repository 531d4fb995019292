using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Gateway;

/// <summary>Runs an operation that no primary can order, as a read and a write by the request's own quorums.</summary>
/// <remarks>The write replaces only what the read has found. A command whose result a concurrent one could undo is refused.</remarks>
/// <param name="deadline">On the monotonic clock.</param>
public sealed class UnorderedCoordinator(OrderedCall call, int valueBytesMax, TimeSpan deadline) : Actor
{
    private static readonly TimeSpan TimeoutMin = TimeSpan.FromMilliseconds(1);

    private CommandEffect? _effect;
    private KeyEventKind _change;

    /// <summary>The user has chosen that one node is enough.</summary>
    private bool MayBeAlone => call is { Need: OrderNeed.Optional, Plan.Quorum.W: 1, Operation: not CommandOperation { IsRead: true } };

    public override void Start(IActorContext context)
    {
        if (call.Need == OrderNeed.Required || call.Operation is not (CommandOperation or WriteOperation))
            Fail(context, call.Plan.Ring.HasPrimaries ? OrderErrors.NoMajority() : OrderErrors.NoPrimaries());
        else if (!MayBeAlone || UnorderedTurns.Of(context).TryEnter(context, call.Plan.Key))
            Begin(context);
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case TurnCame when context.Now >= deadline: Fail(context, OrderErrors.NotBegun()); break;
            case TurnCame: Begin(context); break;
            case GetResponse { Result.Error: { } error }: Fail(context, error); break;
            case GetResponse read: OnRead(context, read.Result.Value); break;
            case PutResponse { Result.Error: { } error }: Fail(context, error); break;
            case PutResponse written: OnWritten(context, written.Result.Value); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    private void Begin(IActorContext context)
    {
        RequestOptions read = OptionsOf(context) with
        {
            R = MayBeAlone && call.Plan.Shortage(call.Plan.Quorum.R) is not null ? 1 : call.Request.Options.R,
            WithoutContext = false,
            WithoutValues = call.Operation is WriteOperation || call.Operation.Overwrites,
            ForCommands = call.Operation is not CommandOperation { Overwrites: false },
            Part = call.Operation is CommandOperation { Overwrites: false } reads ? new PartQuery { Command = QueryOf(reads) } : null,
            ObjectBytesMax = 0,
        };
        switch (call.Request)
        {
            case GatewayPutRequest { Options.Order: WriteOrder.IfUnchanged } put: Write(context, put.Put, put.Put.Context); break;
            case GatewayDeleteRequest { Options.Order: WriteOrder.IfUnchanged } delete: Write(context, put: null, delete.Context); break;
            default: context.Send(call.Plan.Gateway, new GatewayGetRequest(call.Request.Key, read, context.Self, call.Plan.Key)); break;
        }
    }

    private void OnRead(IActorContext context, EntrySnapshot entry)
    {
        if (call.Operation is not CommandOperation command)
        {
            Write(context, (call.Request as GatewayPutRequest)?.Put, entry.Context);
            return;
        }

        long now = context.ClusterNow.ToUnixTimeMilliseconds();
        KvResult<ValuePart> run = command.Overwrites
            ? CommandQueries.Run(QueryOf(command), found: [], entry.Context is not null, now, reservedBytes: 0)
            : entry.Part ?? ValuePart.Absent;
        _effect = run.ValueOrDefault?.Effect;
        if (_effect is not { Merges: true })
            Fail(context, run.Error ?? OrderErrors.NoMajority());
        else if (_effect.IsChanged)
            Write(context, _effect.Put, entry.Context);
        else
            End(context, new GatewayOperationResponse(new OperationResult(_effect.Reply)));
    }

    private CommandQuery QueryOf(CommandOperation command) => new(command.Parts, command.IsResp3, valueBytesMax, (ulong)deadline.Ticks);

    private void Write(IActorContext context, PutRequest? put, CausalContext? read)
    {
        (EntryKey key, RequestOptions options) = (call.Request.Key, OptionsOf(context) with { Yields = _effect is not null });
        _change = CommandRun.KindOf(put is null, put?.ContentType);
        context.Count(Counter.UnorderedWrites);
        if (put is not null)
            context.Send(call.Plan.Gateway, new GatewayPutRequest(key, put with { Context = read }, options, context.Self, call.Plan.Key));
        else if (read is not null)
            context.Send(call.Plan.Gateway, new GatewayDeleteRequest(key, read, options, context.Self, call.Plan.Key));
        else // A delete without a context would remove what others have written since the read.
            OnWritten(context, new WriteReceipt(Tag: null, Context: null, Siblings: 0, Quorum: null));
    }

    private void OnWritten(IActorContext context, WriteReceipt receipt) => End(context, _effect is null
        ? new PutResponse(receipt)
        : new GatewayOperationResponse(
            new OperationResult(_effect.Reply) { Change = _change, SiblingsReplaced = _effect.SiblingsReplaced }, receipt));

    private RequestOptions OptionsOf(IActorContext context) => call.Request.Options with
    {
        Order = WriteOrder.Concurrent,
        Timeout = deadline - context.Now > TimeoutMin ? deadline - context.Now : TimeoutMin,
    };

    private void Fail(IActorContext context, KvError error)
    {
        call.Fail(context, error);
        Stop(context);
    }

    private void End(IActorContext context, Message response)
    {
        call.End(context, response, latency: null);
        Stop(context);
    }

    private void Stop(IActorContext context)
    {
        if (MayBeAlone)
            UnorderedTurns.Of(context).Leave(context, call.Plan.Key);
        context.Stop();
    }
}
