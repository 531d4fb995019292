using System.Net.Http.Json;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;

namespace AkkaKv.Samples.Tests;

/// <summary>Runs the web program that has the type <typeparamref name="T"/> in this process.</summary>
internal sealed class SampleHost<T>(params (string Name, string Value)[] settings) : WebApplicationFactory<T>
    where T : class
{
    protected override void ConfigureWebHost(IWebHostBuilder builder)
    {
        builder.UseSetting("Logging:LogLevel:Default", "Error");
        foreach ((string name, string value) in settings)
            builder.UseSetting(name, value);
    }
}

internal static class SampleCalls
{
    /// <summary>The JSON of a response that must be a success.</summary>
    public static async Task<T> ReadAsync<T>(this Task<HttpResponseMessage> request)
    {
        using HttpResponseMessage response = await request;
        response.IsSuccessStatusCode.ShouldBeTrue(await response.Content.ReadAsStringAsync());
        return (await response.Content.ReadFromJsonAsync<T>())!;
    }

    /// <summary>Runs the console program that has the type <typeparamref name="T"/> in this process, and returns its exit code.</summary>
    public static Task<int> RunMainAsync<T>(params string[] args) =>
        Task.Run(() => (int?)typeof(T).Assembly.EntryPoint!.Invoke(null, [args]) ?? 0).WaitAsync(SampleApp.Patience);
}
