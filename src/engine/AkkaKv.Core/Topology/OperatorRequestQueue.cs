using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>The queue of operators' requests. Each is answered within a bounded time.</summary>
internal sealed class OperatorRequestQueue(TopologyOptions options)
{
    private readonly List<QueuedOperatorRequest> _requests = [];
    private readonly List<(ulong Number, Address ReplyTo, TimeSpan RequestedAt)> _gathers = [];
    private ulong _next = 1;

    /// <summary>The request at the front of the queue; null when it is empty.</summary>
    public QueuedOperatorRequest? First => _requests.Count > 0 ? _requests[0] : null;

    public void Open(IActorContext context, Message message, Address replyTo, ClusterConfiguration current)
    {
        if (_requests.Count >= options.PendingRequestsMax)
        {
            context.Send(replyTo, new TopologyChangeResponse(false, ChangeReasons.Busy(_requests.Count), current.Epoch));
            return;
        }

        var request = new QueuedOperatorRequest(_next++, message, replyTo);
        _requests.Add(request);
        context.StartTimer(options.AnswerTimeout, new QuestionDeadline(request.Number));
    }

    /// <summary>Answers the requests at the front that are done or refused.</summary>
    /// <param name="refusal">Why this node can't change the cluster; null when it can.</param>
    /// <returns>The configuration to propose for the next request; null when none is left.</returns>
    public ClusterConfiguration? Next(IActorContext context, ClusterConfiguration current, Func<Reason?> refusal)
    {
        while (First is { } request)
        {
            if (request.IsDoneIn(current))
            {
                Close(context, new TopologyChangeResponse(true, request.Done(), current.Epoch));
                continue;
            }

            ConfigurationStep step = StepOf(request, current, refusal());
            if (step.Configuration is not null)
            {
                request.Tries++;
                return step.Configuration;
            }

            Close(context, new TopologyChangeResponse(false, step.Problem, current.Epoch) { MayBeDecided = request.Tries > 0 });
        }

        return null;
    }

    public void Expire(IActorContext context, QuestionDeadline deadline, ClusterConfiguration current, Reason waiting)
    {
        int index = _requests.FindIndex(request => request.Number == deadline.Number);
        if (index < 0)
            return;
        QueuedOperatorRequest request = _requests[index];
        _requests.RemoveAt(index);
        var reason = Reason.Join(
            ChangeReasons.Late(options.AnswerTimeout.TotalSeconds),
            request.Tries == 0 ? ChangeReasons.NotProposed() : ChangeReasons.PerhapsDecided(),
            request.LastFailure,
            waiting);
        context.Send(request.ReplyTo, new TopologyChangeResponse(false, reason, current.Epoch) { MayBeDecided = request.Tries > 0 });
    }

    /// <summary>Answers the caller once all reachable members have reported their status, or after the gather timeout.</summary>
    public void Gather(IActorContext context, Address replyTo, TopologyViewResponse now)
    {
        if (_gathers.Count >= options.PendingRequestsMax)
        {
            context.Send(replyTo, now);
            return;
        }

        _gathers.Add((_next, replyTo, context.Now));
        context.StartTimer(options.GatherTimeout, new GatherDeadline(_next++));
    }

    public void CloseGathers(
        IActorContext context, IReadOnlyList<RingMember> everyone, MemberStatuses statuses, Func<TopologyViewResponse> view)
    {
        while (_gathers.Count > 0)
        {
            TimeSpan requestedAt = _gathers[0].RequestedAt;
            bool isAnyMissing = everyone.Any(member => member.Node != context.Self.Node
                && statuses.IsReachable(member.Node) && !statuses.HasRespondedSince(member.Node, requestedAt));
            if (isAnyMissing)
                return;
            context.Send(_gathers[0].ReplyTo, view());
            _gathers.RemoveAt(0);
        }
    }

    public void EndGather(IActorContext context, GatherDeadline deadline, TopologyViewResponse view)
    {
        int index = _gathers.FindIndex(gather => gather.Number == deadline.Number);
        if (index < 0)
            return;
        context.Send(_gathers[index].ReplyTo, view);
        _gathers.RemoveAt(index);
    }

    private ConfigurationStep StepOf(QueuedOperatorRequest request, ClusterConfiguration current, Reason? refusal)
    {
        if (refusal is not null)
            return ConfigurationStep.Refused(refusal);

        // Programs empty buckets through several nodes at once, so only the time limits their attempts.
        ConfigurationStep step = request.Tries == options.TriesMax && request.Request is not BucketDecisionRequest
            ? ConfigurationStep.Refused(ChangeReasons.Overtaken(request.Tries), request.LastFailure)
            : request.StepFrom(current);
        return request.Request is TopologyCommitRequest or TopologyStageRequest { Change.ReplicaCount: not null }
            && step.Configuration is { } next && ReplicaCountRules.HarmOf(next, options.Buckets) is { } harm
                ? ConfigurationStep.Refused(harm)
                : step;
    }

    private void Close(IActorContext context, TopologyChangeResponse answer)
    {
        context.Send(_requests[0].ReplyTo, answer);
        _requests.RemoveAt(0);
    }
}

/// <summary>Timer: the time limit of an operator's request has passed.</summary>
internal sealed record QuestionDeadline(ulong Number) : Message;

/// <summary>Timer: the time limit for gathering the members' status has passed.</summary>
internal sealed record GatherDeadline(ulong Number) : Message;
