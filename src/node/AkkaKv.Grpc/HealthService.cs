using Grpc.Core;
using Grpc.Health.V1;
using static Grpc.Health.V1.HealthCheckResponse.Types;

namespace AkkaKv.Grpc;

/// <summary>The standard health service with the state of <c>/ready</c>. Like that route, it needs no login and takes no place.</summary>
internal sealed class HealthService : Health.HealthBase
{
    private const int WatchersMax = 1024;

    private static readonly TimeSpan WatchInterval = TimeSpan.FromSeconds(1);

    private int watchers;

    public override async Task<HealthCheckResponse> Check(HealthCheckRequest request, ServerCallContext context) =>
        await StatusAsync(request, context) is not ServingStatus.ServiceUnknown and var status
            ? new() { Status = status }
            : throw new RpcException(new Status(StatusCode.NotFound, $"The service must be empty or {V1.KeyValue.Descriptor.FullName}."));

    public override async Task Watch(
        HealthCheckRequest request, IServerStreamWriter<HealthCheckResponse> responseStream, ServerCallContext context)
    {
        CallState call = CallState.Of(context);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, call.Shared.Stopping);
        try
        {
            if (Interlocked.Increment(ref watchers) > WatchersMax)
                throw CallErrors.ExceptionOf(call.Gate.Shed($"{WatchersMax} watchers of its health"));
            for (ServingStatus? sent = null; ; await Task.Delay(WatchInterval, call.Shared.Clock, ended.Token))
            {
                ServingStatus status = await StatusAsync(request, context);
                if (status != sent)
                    await responseStream.WriteAsync(new() { Status = status }, context.CancellationToken);
                sent = status;
            }
        }
        catch (OperationCanceledException) when (!context.CancellationToken.IsCancellationRequested)
        {
            await responseStream.WriteAsync(new() { Status = ServingStatus.NotServing }, context.CancellationToken);
        }
        finally
        {
            Interlocked.Decrement(ref watchers);
        }
    }

    private static async Task<ServingStatus> StatusAsync(HealthCheckRequest request, ServerCallContext context)
    {
        if (request.Service.Length > 0 && request.Service != V1.KeyValue.Descriptor.FullName)
            return ServingStatus.ServiceUnknown;
        var health = await CallState.Of(context).Node.HealthAsync(context.CancellationToken);
        return health.ValueOrDefault is { Ready: true } ? ServingStatus.Serving : ServingStatus.NotServing;
    }
}
