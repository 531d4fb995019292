using System.Net;
using AkkaKv.Api;
using AkkaKv.Core.Directories;
using AkkaKv.Core.Topology;
using AkkaKv.Node.Events;
using AkkaKv.Node.Options;
using AkkaKv.Node.Peers;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Security;
using AkkaKv.Node.Settings;
using AkkaKv.Node.Stores;
using AkkaKv.Security.Certificates;
using AkkaKv.Storage;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Node.Hosting;

/// <summary>Decides, when the store is open, with which configuration a node starts, and whether it requests to join.</summary>
internal delegate Task<(ClusterConfiguration? Configuration, bool IsJoining)> NodeAdmission(NodeStore store);

/// <summary>Makes a node from its settings: opens the store, chooses the configuration, and builds the node without starting it.</summary>
internal static class NodeOpening
{
    /// <summary>Loads a node's certificates and its copy of the users. This comes before any port is opened.</summary>
    /// <param name="store">The node's API. It may refuse requests until the node runs.</param>
    /// <param name="programExposure">An unprotected port of the program that hosts the node, as a sentence.</param>
    /// <exception cref="AkkaKvConfigurationException">A port would be unprotected, or a certificate cannot be used.</exception>
    public static NodeSecurity OpenSecurity(NodeSettings settings, IAkkaKvNode store, string? programExposure = null)
    {
        SecurityPlan plan = SecuritySettings.PlanOf(settings, programExposure);
        if (plan.Exposure is { } exposure && !settings.Security.Insecure)
        {
            string remedy = settings.Tls is null ? "Run 'akkakv cert init' and add --certs DIR (Security:Certificates)" : "Turn logins on";
            throw new AkkaKvConfigurationException(
                [$"{exposure} {remedy}, or accept the risk with --insecure ({SecuritySettings.Insecure}). "
                    + "See docs/operating/security.md."]);
        }

        try
        {
            return new NodeSecurity(plan, store, TimeProvider.System);
        }
        catch (CertificateException unusable)
        {
            throw new AkkaKvConfigurationException([unusable.Message]);
        }
    }

    /// <summary>Opens a node and binds its peer port.</summary>
    /// <param name="persistence">Keeps hints outside of the log; null where the program has no package for it.</param>
    /// <param name="isInProgram">The API's callers are a program's own code, which must not run on an event loop.</param>
    /// <exception cref="Storage.Disk.StoreOpenException">The data directory cannot be used.</exception>
    /// <exception cref="AkkaKvConfigurationException">The settings contradict the cluster.</exception>
    /// <exception cref="System.Net.Sockets.SocketException">The peer port cannot be taken.</exception>
    public static async Task<KvNode> OpenAsync(
        NodeSettings settings,
        NodeSecurity security,
        INodePersistence? persistence,
        Action<NodeEvent> log,
        bool isInProgram,
        NodeAdmission admit)
    {
        RequirePackage(settings, persistence);
        HostSystem.UseFineTimers();
        if (!OperatingSystem.IsLinux())
            log(new NodeEvent(NodeEventId.UntestedSystem, NodeEventLevel.Warning, "Use Linux in production: no other system is tested."));
        var recent = new RecentEvents(TimeProvider.System);
        log += recent.Add;
        NodePlan plan = SettingsPlan.Of(settings, log) with
        {
            KeepsHintsElsewhere = persistence is not null, Security = security, RecentEvents = recent,
        };
        plan = plan with { Actors = plan.Actors with { Directories = new DirectoryOptions() } };
        plan = plan with { Store = plan.Store with { FencesEarlierReleases = true } };
        bool isChecked = await ReleaseCheck.TryCheckClosedAsync(new(plan, RuntimeOf(settings, plan, isInProgram)));

        // Opening takes seconds when there are many keys, so it runs on a thread of its own.
        (NodeStore store, ClusterConfiguration? inherited) = await Task.Run(() => OpenOrReplace(plan));
        INodeStoreLayer? layer = null;
        try
        {
            if (plan.DataDirectory is { } directory)
                DataPermissions.Restrict(directory, settings.Store.EncryptionKeyFile, log);
            var (configuration, isJoining) = inherited is null ? await admit(store) : (inherited, false);
            if (configuration is not null)
                plan = With(settings, plan, configuration, log) with { IsJoining = isJoining };
            if (configuration is { ClusterId: not 0 } && (!isChecked || store.Configuration is null))
                await ReleaseCheck.CheckAsync(new(plan, RuntimeOf(settings, plan, isInProgram)), configuration);
            if (configuration is not null && store.Configuration is null)
            {
                // The store is opened again with the cluster's number of partitions, which is fast because it is empty.
                store.Dispose();
                store = NodeStore.Open(plan);
            }

            layer = persistence is null ? null : await persistence.OpenHintsAsync(settings, store, log);
            var nodePlan = new KvNodePlan(plan, RuntimeOf(settings, plan, isInProgram)) { Layer = layer };
            KvNode node = KvNode.Open(nodePlan, store, TimeProvider.System);
            node.Bind();
            return node;
        }
        catch
        {
            if (layer is not null)
                await layer.StopAsync();
            store.Dispose();
            throw;
        }
    }

    /// <summary>Opens a stand-alone node and binds its peer port, once it has the configuration of its cluster.</summary>
    /// <param name="persistence">Keeps hints outside of the log; null where the program has no package for it.</param>
    /// <param name="cluster">The nodes of the cluster that it joins.</param>
    /// <param name="waits">Receives the reason for a wait, as text; empty when there is none.</param>
    /// <exception cref="NodeRefusedException">The data directory, the settings and the cluster do not fit.</exception>
    /// <exception cref="System.Net.Sockets.SocketException">The peer port cannot be taken.</exception>
    public static async Task<KvNode> OpenStandaloneAsync(
        NodeSettings settings,
        NodeSecurity security,
        INodePersistence? persistence,
        IClusterContact cluster,
        Action<NodeEvent> log,
        Action<string> waits,
        CancellationToken cancellation)
    {
        var repair = new DamageRepair(settings, cluster);
        try
        {
            return await OpenOrRepairAsync(settings.Store.RepairDamaged);
        }
        catch (StoreOpenException refused)
        {
            throw new NodeRefusedException(NodeRefusal.DataDirectory, refused.Message, refused);
        }
        catch (AkkaKvConfigurationException refused)
        {
            throw new NodeRefusedException(NodeRefusal.Configuration, refused.Message, refused);
        }

        async Task<KvNode> OpenOrRepairAsync(bool mayRepair)
        {
            try
            {
                return await OpenAsync(settings, security, persistence, WithProgress(log, waits), isInProgram: false, AdmitAsync);
            }
            catch (StoreOpenException refused) when (mayRepair && refused.Damage is { } damage)
            {
                Warn($"The log cannot be opened: {damage}.");
                await repair.WaitForOthersAsync(waits + Say, cancellation);
                Warn($"The damaged log is now in {DamagedLog.SetAside(settings.Node.DataDirectory)}, and the other members refill the "
                    + $"node. Run 'akkakv repair --node {settings.Node.Name}', then delete that folder.");
                return await OpenOrRepairAsync(mayRepair: false);
            }
        }

        Task<(ClusterConfiguration? Configuration, bool IsJoining)> AdmitAsync(NodeStore store)
        {
            waits("");
            // The members in the settings may be older than the configuration that went with the damaged log.
            bool mustAsk = store is { Configuration: null, HoldsData: false } && DamagedLog.FolderIn(store.Identity.Directory) is not null;
            NodeSettings start = mustAsk ? settings with { Node = settings.Node with { Join = repair.Contacts } } : settings;
            return new StandaloneAdmission(start, store, cluster, TimeProvider.System, Say, waits)
            {
                FormerPeers = FoundsAlone(settings) ? FormerPeersOf(settings, security) : null,
            }.DecideAsync(cancellation);
        }

        void Warn(string text) => log(new NodeEvent(NodeEventId.LogDamaged, NodeEventLevel.Warning, text));

        void Say(string text) => log(new NodeEvent(NodeEventId.Admission, NodeEventLevel.Information, text));
    }

    /// <summary>The first event of a start: the budget of the process, and the limits that follow from it.</summary>
    public static NodeEvent BudgetOf(NodeSettings settings) =>
        new(NodeEventId.Budget, NodeEventLevel.Information, NodeBudget.OfProcess.TextOf(settings.Limits));

    /// <summary>Logs the start of a stand-alone node and its data.</summary>
    public static void LogStart(NodeSettings settings, KvNode node, Action<NodeEvent> log)
    {
        StoreIdentity identity = node.StoreIdentity;
        log += node.KeepEvent;
        log(new NodeEvent(
            NodeEventId.Started,
            NodeEventLevel.Information,
            $"{settings.Node.Name} runs: peers at {settings.Node.PeerListen}, data in {identity.Directory}, "
            + $"writer {identity.WriterId:x16}."
            + (settings.Self?.Http is { Length: > 0 } url ? $" Dashboard: {url.TrimEnd('/')}/ui" : "")));
        if (identity.RenewedBecause is { } because)
            log(new NodeEvent(NodeEventId.IdentityRenewed, NodeEventLevel.Warning, $"The store took a new writer id: {because}"));
    }

    /// <summary>The same log, which also reports how far the opening of the store is.</summary>
    internal static Action<NodeEvent> WithProgress(Action<NodeEvent> log, Action<string> opens) => logged =>
    {
        if (logged.Id == NodeEventId.StoreOpening)
            opens(logged.Text);
        log(logged);
    };

    /// <summary>Refuses settings that need a missing package.</summary>
    /// <exception cref="AkkaKvConfigurationException">Names the package and how to add it.</exception>
    internal static void RequirePackage(NodeSettings settings, INodePersistence? persistence)
    {
        if (persistence is not null)
            return;
        var refused = new List<string>();
        AkkaSettings akka = settings.Akka;
        if (akka.Hints != HintKeeping.Log)
        {
            refused.Add(
                $"Akka:Hints={TextOf(akka.Hints)} keeps hints in a database. {PersistencePackage.HowToAdd} Or set Akka:Hints to log.");
        }

        if (akka.ShardState != ShardStateStore.DData)
        {
            refused.Add(
                $"Akka:ShardState={TextOf(akka.ShardState)} keeps the shards' state in a database. {PersistencePackage.HowToAdd} "
                + "Or set Akka:ShardState to ddata.");
        }

        if (refused.Count > 0)
            throw new AkkaKvConfigurationException(refused);
    }

    /// <summary>The settings let an empty node found a cluster without any other. A trial on loopback starts without that check.</summary>
    internal static bool FoundsAlone(NodeSettings settings) => settings.Node.Bootstrap
        || (settings.Cluster is { Members.Count: 1, N: 1 } && !IPAddress.IsLoopback(settings.Node.PeerListen!.Address));

    internal static FormerPeers FormerPeersOf(NodeSettings settings, NodeSecurity security) =>
        new(settings.Cluster.Name, settings.Node.Name!, settings.Node.PeerListen!, security.Tls);

    // The empty store gets the configuration of the outdated one, because the members in the settings may be older.
    private static (NodeStore Store, ClusterConfiguration? Inherited) OpenOrReplace(NodePlan plan)
    {
        if (plan.DataDirectory is { } directory && OutdatedLog.IsUnfinished(directory))
            plan.Log(DirectoryEvents.SetAside(OutdatedLog.SetAside(directory)));
        var store = NodeStore.Open(plan);
        if (!OutdatedLog.IsToReplace(store.Store))
            return (store, null);
        store.Dispose();
        plan.Log(DirectoryEvents.SetAside(OutdatedLog.SetAside(plan.DataDirectory!)));
        return (NodeStore.Open(plan), store.Configuration);
    }

    private static string TextOf(Enum value) => value.ToString().ToLowerInvariant();

    // All members must have the same partitions and N, so they come from the configuration and not from the settings.
    private static NodePlan With(NodeSettings settings, NodePlan plan, ClusterConfiguration known, Action<NodeEvent> log) => plan with
    {
        Actors = SettingsPlan.WithConfiguration(settings, plan.Actors, known, log),
    };

    internal static RuntimeOptions RuntimeOf(NodeSettings settings, NodePlan plan, bool isInProgram) => new()
    {
        Self = plan.Actors.Self,
        Cluster = settings.Cluster.Name,
        RingPartitions = plan.Actors.Topology.Partitions,
        Listen = settings.Node.PeerListen!,
        Transport = settings.IsSingle ? static (_, _) => { } : null,
        Peers = SettingsPlan.PeersOf(settings),
        Loops = plan.Loops,
        LoopsPollSockets = plan.Loops <= NodeBudget.OfProcess.PollingLoopsMax,
        CallsMax = SettingsPlan.CallsMaxOf(settings),
        PeerBytesOutstandingMax = NodeBudget.OfProcess.PeerBytes,
        InboundConnectionsMax = NodeBudget.OfProcess.PeerConnections,
        HandshakesMax = NodeBudget.OfProcess.Handshakes,
        FrameBytesMax = SettingsPlan.FrameBytesOf(settings.Limits.ValueBytesMax),

        // The server's callers are the HTTP service's, which wait for nothing but a ready socket or buffer: a thread of the pool in
        // between would cost a request more than writing its answer does.
        RunCallersAsynchronously = isInProgram,
    };
}
