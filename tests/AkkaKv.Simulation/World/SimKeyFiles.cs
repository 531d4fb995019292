using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Encryption;

namespace AkkaKv.Simulation.World;

/// <summary>
/// The key file of each machine, and an impatient operator: it adds keys at any time, removes one as soon as the store says that it may,
/// and sometimes installs a wrong file. Some machines begin with plain values and get their file at a restart.
/// </summary>
internal sealed class SimKeyFiles(SimWorld world)
{
    private readonly RandomSource _random = world.Streams.Of("key-files");
    private readonly Dictionary<int, List<EncryptionKey>> _files = [];
    private readonly Dictionary<int, EncryptionKey[]> _retired = [];
    private readonly List<EncryptionKey> _archive = [];

    /// <summary>All keys that were ever made, as backups need them; null before the first.</summary>
    public KeyRing? Archive => _archive.Count == 0 ? null : new KeyRing("the archive", _archive);

    /// <summary>The options of a process that starts now; null while the machine has no key file.</summary>
    public EncryptionOptions? OptionsOf(SimNode node)
    {
        if (!_files.TryGetValue(node.Index, out List<EncryptionKey>? file))
        {
            if (_random.Chance(0.3))
                return null;
            _files[node.Index] = file = [NewKey()];
        }

        int reads = 0;
        return new EncryptionOptions(() => new KeyRing("the key file", reads++ == 0 ? file : Edit(node, file)))
        {
            DrawSalt = _random.NextUInt64,
        };
    }

    /// <summary>An older copy of a disk may need retired keys, so the operator puts them back.</summary>
    public void Restore(SimNode node)
    {
        if (_retired.Remove(node.Index, out EncryptionKey[]? keys))
            _files[node.Index].AddRange(keys);
    }

    private List<EncryptionKey> Edit(SimNode node, List<EncryptionKey> file)
    {
        if (node.Life!.Store.Log.Status.Encryption is { OlderKeys.Count: 0, Fault: null } status && status.CurrentKey == file[0].ToString())
        {
            world.Counts.Add(RunCount.RetiredEncryptionKeys, file.Count - 1);
            _retired[node.Index] = [.. _retired.GetValueOrDefault(node.Index, []), .. file.Skip(1)];
            file.RemoveRange(1, file.Count - 1);
        }

        if (_random.Chance(0.02))
            file.Insert(0, NewKey());
        return _random.Chance(0.01) ? [NewKey()] : file;
    }

    private EncryptionKey NewKey()
    {
        _archive.Add(new EncryptionKey([.. Enumerable.Range(0, EncryptionKey.Bytes).Select(_ => (byte)_random.Next(256))]));
        return _archive[^1];
    }
}
