using AkkaKv.Listeners.Connections;

namespace AkkaKv.AspNetCore;

/// <summary>Bounds the concurrent requests of one class, so that they cannot block those of another class.</summary>
/// <param name="max">The most requests at once.</param>
/// <param name="limit">The limit for people, with its setting.</param>
/// <param name="count">Counts a refused request.</param>
/// <param name="isForClients">False for operators' routes, which reserved connections serve as well.</param>
internal sealed class RouteGate(Func<int> max, Func<string> limit, Action count, bool isForClients)
{
    private int requests;

    /// <summary>Reserved connections are admitted past the limit, which clients on the other connections may have used up.</summary>
    public bool AdmitsReserve { get; init; }

    /// <summary>Puts routes behind the gate.</summary>
    public void Guard(IEndpointConventionBuilder routes) => routes.Add(endpoint =>
    {
        if (endpoint.RequestDelegate is { } next)
            endpoint.RequestDelegate = context => AnswerAsync(context, next, ProblemWriter.WriteAsync);
    });

    /// <summary>Serves or refuses one request.</summary>
    public async Task AnswerAsync(HttpContext context, RequestDelegate next, Func<HttpContext, ProblemDocument, Task> refuse)
    {
        var connection = context.Features.Get<OpenConnection>();
        int requestsMax = max();
        bool hasRoom = Interlocked.Increment(ref requests) <= requestsMax;
        bool isAdmitted = connection is { IsReserved: true } ? !isForClients && (hasRoom || AdmitsReserve) : hasRoom;
        connection?.BeginRequest();
        try
        {
            if (isAdmitted)
            {
                await next(context);
                return;
            }

            count();
            await refuse(context, Problems.Busy(limit()));
        }
        finally
        {
            Interlocked.Decrement(ref requests);
            connection?.EndRequest();
        }
    }
}
