using AkkaKv.Api;
using AkkaKv.Node.Services;
using AkkaKv.Node.Settings;

namespace AkkaKv.Node.Hosting;

/// <summary>As a service of the program, it makes <c>WithAkkaKv</c> use a running node of a test store, and start none.</summary>
internal sealed record StandInNode(IAkkaKvNode Node, NodeSettings Settings)
{
    /// <summary>Opens a program's API on the node. The routes of HTTP serve only an API that knows its cluster.</summary>
    public IAkkaKvNode Open(InProcessNode api)
    {
        api.Lifecycle.Configure(Settings.Node.Name!, Node.Limits, SettingsPlan.FactsOf(Settings));
        api.Lifecycle.Open(Node);
        return api;
    }
}
