using Akka.Actor;
using AkkaKv.Api;
using AkkaKv.ClusterClient.Links;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.ClusterClient.Options;

namespace AkkaKv.ClusterClient.Sending;

/// <summary>Sends a request to the gateway of the contact, and again where that is safe.</summary>
#pragma warning disable CA1001 // The semaphore has no wait handle, so there is nothing to dispose of.
internal sealed class GatewayExchange(ReceptionistLink link, AkkaKvClusterClientOptions options, TimeProvider time)
#pragma warning restore CA1001
{
    private static readonly TimeSpan ResponseMargin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    private readonly SemaphoreSlim _places = new(options.RequestsMax);

    /// <summary>Sends a request until a response arrives that needs no repetition, or its deadline passes.</summary>
    /// <param name="request">The request.</param>
    /// <param name="shape">The rules for sending and repeating it.</param>
    /// <param name="errorOf">The error in a response.</param>
    /// <param name="failed">A response that holds an error.</param>
    /// <param name="cancellationToken">Stops the wait.</param>
    public async Task<T> SendAsync<T>(
        IKvMessage request, CallShape shape, Func<T, KvError?> errorOf, Func<KvError, T> failed, CancellationToken cancellationToken)
        where T : class, IKvMessage
    {
        // Watchers and waiters for locks must not keep the places of the writes that they wait for.
        if (shape.Wait > TimeSpan.Zero)
            return await RepeatAsync(request, shape, errorOf, failed, cancellationToken);
        if (!await _places.WaitAsync(shape.Queues ? options.Deadline : TimeSpan.Zero, cancellationToken))
            return failed(GatewayErrors.Busy(options.RequestsMax));

        try
        {
            return await RepeatAsync(request, shape, errorOf, failed, cancellationToken);
        }
        finally
        {
            _places.Release();
        }
    }

    private async Task<T> RepeatAsync<T>(
        IKvMessage request, CallShape shape, Func<T, KvError?> errorOf, Func<KvError, T> failed, CancellationToken cancellationToken)
        where T : class, IKvMessage
    {
        long start = time.GetTimestamp();
        TimeSpan attemptTimeout = Longer(options.AttemptTimeout, shape.Timeout + ResponseMargin) + shape.Wait;
        TimeSpan deadline = Longer(options.Deadline + (2 * shape.Wait), attemptTimeout);

        // A later refusal does not undo an attempt that may have taken effect.
        T? unknown = null;
        TimeSpan pause = PauseMin;
        for (int attempt = 1; ; attempt++)
        {
            TimeSpan left = deadline - time.GetElapsedTime(start);
            TimeSpan limit = shape.IsRepeatable && attempt < options.AttemptsMax && attemptTimeout < left ? attemptTimeout : left;
            object? reply = await AskAsync(request, limit, cancellationToken);
            TimeSpan elapsed = time.GetElapsedTime(start);
            T response = reply as T
                ?? failed(reply is null ? GatewayErrors.Timeout(elapsed, shape.IsRead) : GatewayErrors.OfForeign(reply, shape.IsRead));
            if (errorOf(response) is not { } error)
                return response;
            if (error.Outcome == KvOutcome.Indeterminate)
                unknown = response;

            // A repetition must arrive while the key remembers the request's id.
            bool mayRepeat = error.Retryable && (unknown is null || (shape.IsRepeatable && elapsed < StrongRequest.IdLifetime / 2));
            if (!mayRepeat || attempt >= options.AttemptsMax || elapsed + pause >= deadline)
                return unknown ?? response;
            if (reply is null)
                continue;
            await Task.Delay(pause, time, cancellationToken);
            pause = pause * 2 < PauseMax ? pause * 2 : PauseMax;
        }
    }

    // Null when no response arrives in time. Without a link nothing is sent, so that is a refusal.
    private async Task<object?> AskAsync(IKvMessage request, TimeSpan limit, CancellationToken cancellationToken)
    {
        if (limit <= TimeSpan.Zero)
            return null;
        long start = time.GetTimestamp();
        var answer = await link.FindAsync(limit < options.Deadline ? limit : options.Deadline, cancellationToken);
        TimeSpan left = limit - time.GetElapsedTime(start);
        if (answer is null || left <= TimeSpan.Zero)
            return new KvFailure(GatewayErrors.Timeout(limit - left, isRead: true), Manifest: "", KvUnknown.NewestVersion);
        if (answer.Link is not { } end)
            return answer.Reply as KvFailure ?? new(GatewayErrors.OfForeign(answer.Reply, isRead: true), "", KvUnknown.NewestVersion);

        var call = new LinkCall(request);
        end.Tell(call);
        try
        {
            return await call.Task.WaitAsync(left, time, cancellationToken);
        }
        catch (TimeoutException)
        {
            return null;
        }
        finally
        {
            call.Forget(end);
        }
    }

    private static TimeSpan Longer(TimeSpan one, TimeSpan? other) => other > one ? other.Value : one;
}
