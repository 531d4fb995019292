using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Coordination;

namespace AkkaKv.Core.Gateway;

/// <summary>Checks a request to a strong bucket before anything is sent.</summary>
public static class StrongChecks
{
    /// <returns>Null when the request is valid.</returns>
    public static KvError? Check(StrongRequest request, KvLimits limits, bool spansTags = false)
    {
        if (CheckStrong(request.Bucket) is { } ordinary)
            return ordinary;
        if (request.Steps.Count is 0 or > StrongRequest.StepsMax)
            return StrongErrors.StepCount(request.Steps.Count);
        if (request.Id is { } id && !IsName(id))
            return StrongErrors.Id();
        if (request.Timeout is { } timeout && QuorumRules.CheckTimeout(timeout) is { } invalid)
            return invalid;

        long bytes = 0;
        for (int index = 0; index < request.Steps.Count; index++)
        {
            bytes += request.Steps[index].Value.Length;
            if (CheckStep(request, index, limits, spansTags) is { } error)
                return error;
        }

        int max = request.Steps is [var only] ? CopyLimits.BytesMaxOf(limits, only.ContentType, only.WrittenAt) : limits.ValueBytesMax;
        return bytes > max ? RequestErrors.ValueTooLarge(bytes, limits.ValueBytesMax) : null;
    }

    private static KvError? CheckStrong(string bucket) =>
        StrongNames.IsStrong(bucket) ? null : RequestChecks.CheckBucket(bucket) ?? StrongErrors.NotStrong(bucket);

    // An expiry in the past is valid: a repeated request must still find its id.
    private static KvError? CheckStep(StrongRequest request, int index, KvLimits limits, bool spansTags)
    {
        StrongStep step = request.Steps[index];
        if (InvalidFieldOf(step) is { } field)
            return StrongErrors.Field(index, field);
        if (step.Bucket is { } bucket && CheckStrong(bucket) is { } ordinary)
            return ordinary;
        if (!spansTags && (step.Bucket is not null || !StrongNames.ShareRegister(step.Key.Span, request.Steps[0].Key.Span)))
            return StrongErrors.OtherTag(index);
        bool stores = step.Kind is StepKind.Put or StepKind.Acquire;
        return RequestChecks.CheckKey(request.KeyOf(step), limits, stores) ?? step.Kind switch
        {
            StepKind.Put => RequestChecks.CheckPut(new(step.Value, step.ContentType) { WrittenAt = step.WrittenAt }, limits, now: default),
            StepKind.Acquire or StepKind.Renew or StepKind.Release when !IsName(step.Owner) => StrongErrors.Owner(index),
            StepKind.Acquire when request.Steps.Count > 1 || request.Id is not null => StrongErrors.AcquireAlone(),
            StepKind.Acquire when step.Lease.TotalMilliseconds < 1 || step.Lease > StrongStep.LeaseMax => StrongErrors.Lease(step.Lease),
            StepKind.Inspect when step.Owner is not null && !IsName(step.Owner) => StrongErrors.Owner(index),
            StepKind.Inspect when step.WaitTime > (request.Steps.Count > 1 ? default : StrongStep.WaiterLeaseMax) => StrongErrors.Wait(),
            _ when request.Steps.Count > 1 && step.Part is { BeginsSnapshot: true } or { Snapshot: not null } =>
                StrongErrors.Field(index, nameof(step.Part)),
            _ => step.Part is { } query ? PartErrors.RefusalOf(query) : null,
        };
    }

    private static string? InvalidFieldOf(StrongStep step) => step switch
    {
        { Kind: < StepKind.Get or > StepKind.Decrement } => nameof(step.Kind),
        { IfVersion: < 0 } or { IfVersion: null, Kind: StepKind.Check } => nameof(step.IfVersion),
        { IfVersion: not null, Kind: > StepKind.Delete and < StepKind.Check } => nameof(step.IfVersion),
        { Amount: < 1, Kind: StepKind.Decrement } or { Amount: not 0, Kind: not StepKind.Decrement } => nameof(step.Amount),
        { FencingToken: < 1 } or { FencingToken: > 0, WritesKey: false } => nameof(step.FencingToken),
        { Value.IsEmpty: false, Kind: not StepKind.Put } => nameof(step.Value),
        { ContentType: not null, Kind: not StepKind.Put } => nameof(step.ContentType),
        { ExpiresAt: { } end } when step.Kind != StepKind.Put || end.ToUnixTimeMilliseconds() <= 0 => nameof(step.ExpiresAt),
        { WaitTime.Ticks: < 0 } or { WaitTime.Ticks: > 0, Kind: not StepKind.Inspect } => nameof(step.WaitTime),
        { Owner: not null, WaitTime.Ticks: 0, Kind: not (StepKind.Acquire or StepKind.Renew or StepKind.Release) } => nameof(step.Owner),
        { Lease.Ticks: not 0, Kind: not StepKind.Acquire } => nameof(step.Lease),
        { Part: not null, Kind: not (StepKind.Get or StepKind.Keys) } => nameof(step.Part),
        { Waits: true, Kind: not StepKind.Acquire } => nameof(step.Waits),
        _ => null,
    };

    private static bool IsName(string? name) =>
        name is { Length: > 0 and <= StrongRequest.NameCharsMax } && !name.AsSpan().ContainsAnyExceptInRange(' ', '~');
}
