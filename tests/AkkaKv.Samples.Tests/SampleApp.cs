using AkkaKv.Client;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Samples.Tests;

/// <summary>samples/AppHost under Aspire's orchestrator, on free ports.</summary>
internal static class SampleApp
{
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    public static async Task<IDistributedApplicationTestingBuilder> CreateAsync(params string[] args)
    {
        var builder = await DistributedApplicationTestingBuilder.CreateAsync<Projects.AppHost>(
            ["--DcpPublisher:DependencyCheckTimeout=120", .. args]);
        builder.Services.AddLogging(log => log.ClearProviders());
        return builder;
    }

    /// <summary>Waits for a resource. A failure shows the logs of all resources.</summary>
    public static async Task UntilHealthyAsync(this DistributedApplication app, string name)
    {
        try
        {
            await app.ResourceNotifications.WaitForResourceHealthyAsync(name).WaitAsync(Patience);
        }
        catch (Exception failed) when (failed is TimeoutException or DistributedApplicationException)
        {
            var lines = new List<string>();
            foreach (IResource resource in app.Services.GetRequiredService<DistributedApplicationModel>().Resources)
            {
                await foreach (var batch in app.Services.GetRequiredService<ResourceLoggerService>().GetAllAsync(resource))
                    lines.AddRange(batch.Select(line => $"{resource.Name}: {line.Content}"));
            }

            throw new InvalidOperationException($"{name} is not healthy.\n{string.Join('\n', lines)}", failed);
        }
    }

    public static async Task<AkkaKvClient> ConnectAsync(this DistributedApplication app, string name)
    {
        await app.UntilHealthyAsync(name);
        Uri[] urls = [.. (await app.GetConnectionStringAsync(name))!.Split(',').Select(url => new Uri(url))];
        return new(new() { Endpoints = urls, AttemptTimeout = Patience / 4, Deadline = Patience }, TimeProvider.System, new Random(1));
    }
}
