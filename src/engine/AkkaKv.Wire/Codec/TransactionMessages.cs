using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Wire.Codec;

/// <summary>The messages of transactions, between the protocol's records and the wire's.</summary>
internal static class TransactionMessages
{
    public static V1.TransactionOperation ToProto(TransactionOperation step, NodeId sender) =>
        ProtoMapper.ToProto<TransactionOperation, V1.TransactionOperation>(step, sender);

    public static TransactionOperation FromProto(V1.TransactionOperation proto, StoreKey key, NodeId sender)
    {
        TransactionOperation step = ProtoMapper.FromProto<V1.TransactionOperation, TransactionOperation>(proto, sender);
        Fields.Require(step.IsOnRecord == key.IsDecision, "only a decision record takes decisions", key);
        return step;
    }

    [Checks]
    public static void Check(V1.TransactionOperation step)
    {
        Fields.Require(step.Keys.Count <= TransactionLimits.ListedKeysMax, "a record lists at most 10,000 keys", step.Keys.Count);
        Fields.TimeOf(step.WaitedTicks);
    }

    [Converts]
    public static V1.CommandOperation ToProto(CommandOperation command) =>
        new() { IsResp3 = command.IsResp3, Parts = { command.Parts.Select(static part => Fields.Opaque(part)) } };

    [Converts]
    public static CommandOperation FromProto(V1.CommandOperation command)
    {
        Fields.Require(command.Parts.Count > 0, "a command has a name; parts", command.Parts.Count);
        return new CommandOperation([.. command.Parts.Select(static part => part.ToByteArray())], command.IsResp3);
    }

    [Checks]
    public static TransactionId Checked(TransactionId id)
    {
        Fields.Require(id.Coordinator.Role == ActorRole.Transactions, "a transaction has a coordinator", id.Coordinator);
        return id;
    }

    [Checks]
    public static void Check(HoldNotice notice)
    {
        StoreKey key = notice.Key;
        Fields.Require(StoreKey.CanBe(key.Bucket, key.Name.Span) && !key.IsDecision, "a held key is one of a client", key);
    }
}
