using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Ids;

namespace AkkaKv.Core.Tests.Ids;

/// <summary>Deliberate faults in the use of the table.</summary>
public enum ClientLeaseMutant
{
    None,
    WriteWithoutVersionCheck,
    ReleaseForgetsLastId,
    HolderReusedAfterRelease,
    LostTableStartsEmpty,
}

/// <summary>
/// Six clients share three numbers through the real table and the real rules of ids. Clocks jump, clients pause and crash, nodes write
/// concurrently, and each message may be late, lost or repeated. Clocks tick coarsely, so that overlapping leases cause equal ids.
/// </summary>
/// <param name="losesTable">Then the nodes' clocks stay within the tolerated skew of each other, as that guarantee requires.</param>
internal sealed class ClientLeaseWorld(ulong seed, bool losesTable, ClientLeaseMutant mutant)
{
    private const long Tick = 10_000;
    private const long LeaseMillis = 6 * Tick;

    private static readonly SnowflakeRules Rules = new(new SnowflakeLayout { EpochUnixMillis = 0 }, 0, 0);

    private readonly RandomSource _random = new(seed);
    private readonly Client?[] _clients = new Client?[6];
    private readonly List<Action> _messages = [];
    private readonly HashSet<(int Worker, long State)> _ids = [];
    private (long Version, ReadOnlyMemory<byte> Bytes) _key = (1, new ClientLeaseTable().Encode());
    private long _now = 1_000_000 * Tick;
    private int _holders;

    public int Ids => _ids.Count;

    public int Duplicates { get; private set; }

    public ClientLeaseWorld Run()
    {
        for (int step = 0; step < 3_000; step++)
        {
            int index = _random.Next(_clients.Length);
            Client client = _clients[index] ??= new Client { Holder = NewHolder(), Skew = Skew() };
            switch (_random.Next(200))
            {
                case < 1 when losesTable && _random.Next(5) == 0: _key = (_key.Version + 1, default); break;
                case < 2: _clients[index] = null; break;
                case < 6: client.Skew = Skew(); break;
                case < 8 when !losesTable: _now -= _random.Next(2) * _random.Next(10) * Tick; break;
                case < 18: _now += Tick; break;
                case < 24: Release(client); break;
                case < 48: Lease(client); break;
                case < 140: Deliver(); break;
                default: MakeId(client); break;
            }
        }

        return this;
    }

    private long Skew() => (_random.Next(11) - 5) * Tick * (_random.Next(10) == 0 ? 1_000 : 1);

    private Guid NewHolder() => new(++_holders, 0, 0, new byte[8]);

    private void Deliver()
    {
        if (_messages.Count == 0)
            return;
        (int index, int fate) = (_random.Next(_messages.Count), _random.Next(10));
        Action message = _messages[index];
        if (fate != 0)
            _messages.RemoveAt(index);
        if (fate != 1)
            message();
    }

    private void Lease(Client client)
    {
        (Guid holder, long clientMillis) = (client.Holder, _now + client.Skew);
        Request((table, nodeMillis) =>
            ClientLeaseTable.ClocksAgree(clientMillis, nodeMillis)
            && table.Lease(holder, clientMillis, nodeMillis, LeaseMillis) is { } grant
                ? () => client.Grant = client.Holder == holder ? grant : client.Grant
                : null);
    }

    private void Release(Client client)
    {
        (Guid holder, long last) = (client.Holder, mutant == ClientLeaseMutant.ReleaseForgetsLastId ? 0 : Rules.MillisOf(client.State));
        (client.Grant, client.Holder) = (null, mutant == ClientLeaseMutant.HolderReusedAfterRelease ? holder : NewHolder());
        Request((table, _) =>
        {
            table.Release(holder, last);
            return null;
        });
    }

    // Three messages: the request, the node's compare-and-set, and the response.
    private void Request(Func<ClientLeaseTable, long, Action?> change) => _messages.Add(() =>
    {
        (long version, long nodeMillis) = (_key.Version, _now + ((_random.Next(7) - 3) * Tick));
        ClientLeaseTable table = !_key.Bytes.IsEmpty ? ClientLeaseTable.Decode(_key.Bytes)!
            : mutant == ClientLeaseMutant.LostTableStartsEmpty ? new() : ClientLeaseTable.AfterLoss(nodeMillis, LeaseMillis);
        table.Include(_random.Next(3), fromMillis: 0);
        Action? response = change(table, nodeMillis);
        _messages.Add(() =>
        {
            if (_key.Version != version && mutant != ClientLeaseMutant.WriteWithoutVersionCheck)
                return;
            _key = (_key.Version + 1, table.Encode());
            if (response is not null)
                _messages.Add(response);
        });
    });

    private void MakeId(Client client)
    {
        if (client.Grant is not { } grant)
            return;
        SnowflakeStep step = Rules.Next(client.State, _now + client.Skew, new(grant.FromMillis, grant.UntilMillis, long.MaxValue), 1);
        client.State = step.State;
        if (step.Outcome == SnowflakeOutcome.Issued && !_ids.Add((grant.Worker, step.State)))
            Duplicates++;
    }

    private sealed class Client
    {
        public Guid Holder { get; set; }

        public long Skew { get; set; }

        public WorkerGrant? Grant { get; set; }

        public long State { get; set; } = SnowflakeRules.Beginning;
    }
}
