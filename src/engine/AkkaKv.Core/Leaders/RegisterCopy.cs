using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;

namespace AkkaKv.Core.Leaders;

/// <summary>A register as one transaction sees it. The register is held, so its commands get their final versions at once.</summary>
internal sealed class RegisterCopy(StoreKey key, LeaderTransaction owner, RegisterRuns registers) : KeyCopy(key, owner)
{
    // After the commands so far; null before the first, and for the content of a newer release.
    private RegisterValue? _value;

    // While the transaction fills a new collection piece by piece: what its reads still see.
    private RegisterValue? _replaced;

    public override bool NeedsStart => Start is null;

    protected override long EntriesBytes => _value?.Content.Tree.Entries.Bytes ?? 0;

    public override void Begin(IActorContext context, KeyVersion start, long firstVersion)
    {
        base.Begin(context, start, firstVersion);
        if (start.Register.Content is not { } content)
            return;

        // A request without steps only removes what has expired.
        RegisterRequest call = registers.CallOf(context, Key, new StrongRequest(Key.Bucket, []), Owner.NowMillis);
        content = registers.Change(context, content, call, firstVersion).Content;
        _value = new RegisterValue(content, call, firstVersion + 1, registers.ValueBytesMax)
        {
            Key = Key,
            NowMillis = Owner.NowMillis,
            HasFinalVersions = true,
        };
    }

    public override KvError? Flush(IActorContext context, KeyRunner runner)
    {
        if (_value is null || ReferenceEquals(_value.Content, Version!.Register.Content))
            return null;
        RegisterContent content = RecordedIds.WithoutOld(_value.Content, _value.Origin, RecentTimes.Of(context));
        Version = registers.VersionOf(context, Key, Version, content, _value.LastVersion);
        _value = _value with { Content = Version.Register.Content! };
        Written = OperationResult.Nothing with { Version = _value.Ballot };
        return null;
    }

    protected override KvResult<OperationResult> RunCommand(IActorContext context, KeyRunner runner, CommandOperation command)
    {
        if (_value is null)
            return StrongErrors.Unreadable(context.Self.Node.Name);
        (bool readsReplaced, List<CommandResult> results) = (_replaced is not null && command.IsRead, []);
        RegisterValue before = readsReplaced ? _replaced! : _value;
        if (!before.Run(context, [command], results).TryGetValue(out RegisterValue? after, out KvError? error))
            return error;
        _value = readsReplaced ? _value : after;
        ChangeBytes += results[0].Change is null ? 0 : command.Bytes;
        CommandResult result = results[0];
        return new OperationResult(result.Reply) { Change = result.Change, Version = result.Change is null ? 0 : _value.Ballot };
    }

    protected override KvError? KeepReplaced(IActorContext context, KeyRunner runner)
    {
        _replaced = _value;
        return null;
    }

    protected override void DropReplaced() => _replaced = null;
}
