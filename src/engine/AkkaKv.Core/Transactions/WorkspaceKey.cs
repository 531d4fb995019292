using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Core.Transactions;

/// <summary>What a <see cref="Workspace"/> knows of one key.</summary>
internal sealed class WorkspaceKey(EntryKey name)
{
    public EntryKey Name => name;

    /// <summary>The round that takes it asks for a copy.</summary>
    public bool WantsCopy { get; set; }

    /// <summary>Null when its commands must run at its primary.</summary>
    public Reply? Dump { get; set; }

    /// <summary>The first command decodes the dump, because many declared keys are never used.</summary>
    public KeyState? Copy { get; set; }

    /// <summary>Set by <see cref="OwnDrafts"/>, and used only on the event loop.</summary>
    public Participant? Held { get; set; }

    /// <summary>Its writes that the primary has not run yet.</summary>
    public List<TransactionStep> Unsent { get; } = [];

    /// <summary>A client's result depends on it.</summary>
    public bool IsUsed { get; set; }

    /// <summary>The first part that may have changed it; null for none.</summary>
    public int? WrittenIn { get; set; }
}
