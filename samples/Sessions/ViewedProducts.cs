using System.Text.Json;

namespace Sessions;

/// <summary>The last products that a visitor has viewed, newest first. It uses only ASP.NET Core's session.</summary>
public sealed class ViewedProducts(ISession session)
{
    private const string Key = "viewed";
    private const int CountMax = 5;

    public async Task<string[]> ReadAsync(CancellationToken cancellationToken)
    {
        // Without this call, the first access blocks a thread while the session loads.
        await session.LoadAsync(cancellationToken);
        return JsonSerializer.Deserialize<string[]>(session.GetString(Key) ?? "[]")!;
    }

    public async Task<string[]> AddAsync(string product, CancellationToken cancellationToken)
    {
        string[] viewed = [.. (await ReadAsync(cancellationToken)).Prepend(product).Distinct().Take(CountMax)];
        session.SetString(Key, JsonSerializer.Serialize(viewed));

        // The middleware commits only after the response, when the visitor's next request may already be at another node.
        await session.CommitAsync(cancellationToken);
        return viewed;
    }
}
