using AkkaKv.Api;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Transactions;
using AkkaKv.Core.Upgrades;
using Google.Protobuf;

namespace AkkaKv.Wire.Codec;

/// <summary>The tasks in the requests to a leader, and their bytes.</summary>
internal static class LeaderTasks
{
    // The flags of a task with steps. The last one has a meaning for each kind.
    private const int WithoutContext = 1;
    private const int HasReplyLimit = 2;
    private const int OwnFlag = 4;

    // In the place of a step's operation. A command has the number of its parts above these.
    private const int NoOperation = 0;
    private const int Write = 1;

    private enum Kind
    {
        Pipeline,
        Execute,
        Hold,
        Commit,
        Locate,
        Inquire,
        Decide,
        Forget,
        Release,
        Renew,
        Block,
        Program,
        Register,
        Intent,
    }

    /// <summary>The client's bytes in the task.</summary>
    public static long BytesOf(LeaderTask task)
    {
        long bytes = (task as ProgramTask)?.Body.Length ?? (task as CommitTask)?.ResultBytes ?? (task as RegisterTask)?.Bytes ?? 0;
        foreach (LogStep step in LeaderTask.StepsOf(task))
            bytes += step.Operation?.Bytes ?? step.Key.Bytes.Length;
        return bytes;
    }

    public static void Pack(ref PackedWriter writer, LeaderTask task)
    {
        switch (task)
        {
            case ExecuteTask execute: Pack(ref writer, Kind.Execute, execute, execute.AbortsAtError); break;
            case CommitTask commit: Pack(ref writer, commit); break;
            case InquireTask inquire: Pack(ref writer, Kind.Inquire, inquire.Transaction); break;
            case ForgetTask forget: Pack(ref writer, Kind.Forget, forget.Transaction); break;
            case ReleaseTask release: Pack(ref writer, Kind.Release, release.Transaction); break;
            case RenewTask renew: Pack(ref writer, Kind.Renew, renew.Transaction); break;
            case PipelineTask pipeline:
                Pack(ref writer, Kind.Pipeline, pipeline, ownFlag: pipeline.OriginVersion is not null);
                if (pipeline.OriginVersion is { } version)
                    writer.Fixed(version);
                break;
            case HoldTask hold:
                Pack(ref writer, Kind.Hold, hold, hold.Continues);
                writer.Flag(hold.IsSpanning);
                writer.Flag(hold.OnlyWaits);
                break;
            case DecideTask decide:
                Pack(ref writer, Kind.Decide, decide.Transaction);
                writer.Flag(decide.Commits);
                writer.Flag(decide.MayWait);
                break;
            case LocateTask locate:
                writer.Count((int)Kind.Locate);
                writer.Flag(locate.Suspects);
                break;
            case BlockTask block:
                writer.Count((int)Kind.Block);
                Pack(ref writer, block.Transaction);
                Pack(ref writer, block.Steps);
                writer.Duration(block.Waited);
                break;
            case ProgramTask program:
                writer.Count((int)Kind.Program);
                writer.Block(program.Key.Span);
                writer.Block(program.Body.Span);
                writer.Fixed((ulong)program.BeganTicks);
                writer.Flag(program.IsRepeated);
                Pack(ref writer, program.Steps);
                writer.Flag(program.AbortsAtError);
                break;
            case RegisterTask register:
                writer.Count((int)Kind.Register);
                RegisterMessages.Pack(ref writer, register);
                break;
            case IntentTask { Step: var step }:
                writer.Count((int)Kind.Intent);
                writer.Block(step.Key.Span);
                writer.Count((int)step.Action);
                writer.Fixed(step.Decision.Record);
                writer.Number(step.Decision.Sequence);
                break;
            default:
                throw new InvariantException($"A task for a leader must have a codec; {task.GetType().Name} has none.");
        }
    }

    public static LeaderTask Unpack(ref PackedReader reader) => (Kind)reader.Count(0, (int)Kind.Intent, "a task is known") switch
    {
        Kind.Locate => new LocateTask(reader.Flag()),
        Kind.Inquire => new InquireTask(reader.Fixed()),
        Kind.Decide => new DecideTask(reader.Fixed(), reader.Flag(), reader.Flag()),
        Kind.Forget => new ForgetTask(reader.Fixed()),
        Kind.Release => new ReleaseTask(reader.Fixed()),
        Kind.Renew => new RenewTask(reader.Fixed()),
        Kind.Block => new BlockTask(UnpackTransaction(ref reader), UnpackSteps(ref reader, takesWrites: false), reader.Duration()),
        Kind.Program => new ProgramTask(UnpackKey(ref reader), reader.Bytes(), UnpackInstant(ref reader), reader.Flag())
        {
            Steps = UnpackSteps(ref reader, takesWrites: false),
            AbortsAtError = reader.Flag(),
        },
        Kind.Register => RegisterMessages.UnpackTask(ref reader),
        Kind.Intent => new IntentTask(new(
            reader.Key(),
            (IntentAction)reader.Count(0, (int)IntentAction.Remove, "an action is known"),
            new(reader.Fixed(), reader.Number()))),
        var withSteps => Unpack(ref reader, withSteps),
    };

    private static void Pack(ref PackedWriter writer, Kind kind, ulong transaction)
    {
        writer.Count((int)kind);
        writer.Fixed(transaction);
    }

    private static void Pack(ref PackedWriter writer, Kind kind, StepsTask task, bool ownFlag)
    {
        bool hasLimit = task.ReplyBytesMax != long.MaxValue;
        writer.Count((int)kind);
        writer.Count((task.WithoutContext ? WithoutContext : 0) | (hasLimit ? HasReplyLimit : 0) | (ownFlag ? OwnFlag : 0));
        if (hasLimit)
            writer.Number((ulong)Math.Max(task.ReplyBytesMax, 0));
        Pack(ref writer, task.Steps);
        if (task is TransactionTask held)
            Pack(ref writer, held.Transaction);
    }

    private static void Pack(ref PackedWriter writer, CommitTask commit)
    {
        Pack(ref writer, Kind.Commit, commit, commit.Continues);
        writer.Count(commit.Participants.Length);
        foreach ((LogName name, NodeId[] voters) in commit.Participants)
        {
            RaftMessages.Pack(ref writer, name);
            writer.Count(voters.Length);
            foreach (NodeId voter in voters)
                writer.Node(voter);
        }

        writer.Count(commit.Programs.Length);
        foreach ((ulong ticket, ReadOnlyMemory<byte> result, bool hasEffects) in commit.Programs)
        {
            writer.Number(ticket);
            writer.Block(result.Span);
            writer.Flag(hasEffects);
        }

        writer.Flag(commit.Aborts);
    }

    private static StepsTask Unpack(ref PackedReader reader, Kind kind)
    {
        int flags = reader.Count(0, WithoutContext | HasReplyLimit | OwnFlag, "a task has three flags");
        (bool isBare, bool own) = ((flags & WithoutContext) != 0, (flags & OwnFlag) != 0);
        long limit = (flags & HasReplyLimit) == 0 ? long.MaxValue : Fields.BytesOf((long)reader.Number());
        LogStep[] steps = UnpackSteps(ref reader, takesWrites: kind == Kind.Pipeline);
        return kind switch
        {
            Kind.Pipeline => new PipelineTask(steps)
            {
                WithoutContext = isBare,
                ReplyBytesMax = limit,
                OriginVersion = own ? reader.Fixed() : null,
            },
            Kind.Execute => new ExecuteTask(steps, own) { WithoutContext = isBare, ReplyBytesMax = limit },
            Kind.Hold => new HoldTask(UnpackTransaction(ref reader), steps)
            {
                WithoutContext = isBare,
                ReplyBytesMax = limit,
                Continues = own,
                IsSpanning = reader.Flag(),
                OnlyWaits = reader.Flag(),
            },
            _ => new CommitTask(UnpackTransaction(ref reader), steps)
            {
                WithoutContext = isBare,
                ReplyBytesMax = limit,
                Continues = own,
                Participants = UnpackParticipants(ref reader),
                Programs = UnpackPrograms(ref reader),
                Aborts = reader.Flag(),
            },
        };
    }

    private static ProgramResult[] UnpackPrograms(ref PackedReader reader)
    {
        ProgramResult[] programs = reader.ArrayOf<ProgramResult>();
        foreach (ref ProgramResult program in programs.AsSpan())
            program = new(reader.Number(), reader.Bytes(), reader.Flag());
        return programs;
    }

    private static LogAddress[] UnpackParticipants(ref PackedReader reader)
    {
        LogAddress[] participants = reader.ArrayOf<LogAddress>();
        for (int at = 0; at < participants.Length; at++)
        {
            (LogName name, var voters) = (RaftMessages.UnpackLog(ref reader), new NodeId[reader.Length(1, RaftOptions.MembersMax)]);
            foreach (ref NodeId voter in voters.AsSpan())
                voter = reader.Node();
            participants[at] = new(name, voters);
        }

        return participants;
    }

    private static void Pack(ref PackedWriter writer, LogStep[] steps)
    {
        writer.Count(steps.Length);
        foreach ((StoreKey key, OrderedOperation? operation) in steps)
        {
            writer.Block(key.Span);
            writer.Count(operation is CommandOperation parts ? Write + parts.Parts.Length : operation is null ? NoOperation : Write);
            if (operation is CommandOperation command)
                OperationFields.PackParts(ref writer, command);
            else if (operation is not null)
                writer.Block(OperationFields.ToProto((WriteOperation)operation).ToByteArray());
        }
    }

    private static LogStep[] UnpackSteps(ref PackedReader reader, bool takesWrites)
    {
        LogStep[] steps = reader.ArrayOf<LogStep>();
        foreach (ref LogStep step in steps.AsSpan())
        {
            StoreKey key = UnpackKey(ref reader);
            int code = reader.Count(0, Write + reader.Rest.Length, "a length is within its bounds");
            Fields.Require(takesWrites || code != Write, "only a pipeline has puts", key);
            step = new(key, code switch
            {
                NoOperation => null,
                Write => OperationFields.FromProto(reader.Proto(V1.WriteOperation.Parser)),
                _ => OperationFields.UnpackCommand(ref reader, code - Write),
            });
        }

        return steps;
    }

    private static StoreKey UnpackKey(ref PackedReader reader)
    {
        StoreKey key = reader.Key();
        Fields.Require(!key.IsSystem || (key.IsStrong && key.Bucket != StrongNames.Prefix), "a step names no floor and no prepare", key);
        return key;
    }

    private static void Pack(ref PackedWriter writer, TransactionId id)
    {
        writer.Address(id.Coordinator);
        writer.Fixed(id.Number);
        writer.Fixed((ulong)id.BeganTicks);
    }

    private static TransactionId UnpackTransaction(ref PackedReader reader)
    {
        var id = new TransactionId(reader.Address(), reader.Fixed(), UnpackInstant(ref reader));
        Fields.Require(id.Coordinator.Role == ActorRole.Origin, "a transaction of a log has an origin", id.Coordinator);
        return id;
    }

    private static long UnpackInstant(ref PackedReader reader) => (long)Math.Min(reader.Fixed(), (ulong)DateTimeOffset.MaxValue.Ticks);
}
