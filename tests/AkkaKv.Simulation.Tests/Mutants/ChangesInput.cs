using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Changes each message that an actor receives.</summary>
internal sealed class ChangesInput(Func<IActorContext, Message, Message?> change) : Mutation
{
    public static ChangesInput Dropping<T>() => new(static (_, message) => message is T ? null : message);

    /// <summary>For the host of the logs, as are the next two.</summary>
    public static ChangesInput OfRequests(Func<LeaderRequest, LeaderRequest> change) => new((_, message) =>
        message is LeaderRequests batch ? batch with { Requests = Array.ConvertAll(batch.Requests, change.Invoke) } : message);

    public static ChangesInput OfTasks(Func<LeaderTask, LeaderTask> change) => OfRequests(one => one with { Task = change(one.Task) });

    public static ChangesInput OfCommands(Func<CommandOperation, CommandOperation> change) => OfTasks(task => task is StepsTask all
        ? all with { Steps = [.. all.Steps.Select(step => step.Operation is CommandOperation one ? step with { Operation = change(one) } : step)] }
        : task);

    public override Message? In(IActorContext context, Message message) => change(context, message);
}
