using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Log;
using AkkaKv.Storage.Tests.Encryption;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Groups;

/// <summary>
/// Two logs on the real store, under power cuts, kills, compactions, encryption, and a busy or full store. Each opening must find a state
/// that the log has had since its last report: of a sync after a power cut, and of a write after a kill.
/// </summary>
public class LogCrashTests(ITestOutputHelper output)
{
    [Fact]
    public void A_log_survives_crashes() => Sweep(first: 1, count: 12);

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void A_log_survives_crashes_for_many_seeds() => Sweep(first: 13, count: 300);

    private void Sweep(int first, int count)
    {
        Life[] lives = [.. Enumerable.Range(first, count).Select(static seed => new Life((ulong)seed))];
        foreach (Life life in lives)
        {
            output.WriteLine($"seed {life.Seed}");
            life.Run();
        }

        lives.Sum(static life => life.Compactions).ShouldBePositive();
        lives.Sum(static life => life.EntriesRead).ShouldBePositive();
        lives.SelectMany(static life => life.States).Distinct().Order()
            .ShouldBe([SequenceState.Writing, SequenceState.Busy, SequenceState.Full, SequenceState.ReadOnly]);
    }

    private sealed class Life(ulong seed)
    {
        private const int Steps = 1200;

        private readonly RandomSource _random = new(seed);
        private readonly EncryptedLog _keys = seed % 2 == 0 ? new(EncryptedLog.Old) : new();
        private ModelLog[] _logs = [];
        private LogRig _rig = null!;

        public ulong Seed => seed;

        public long Compactions { get; private set; }

        public int EntriesRead => _logs.Sum(static log => log.EntriesRead);

        public HashSet<SequenceState> States { get; } = [];

        public void Run()
        {
            _logs = [new(LogRig.Name, _random), new(new LogName(Epoch: 4, FirstPartition: 0), _random)];
            Open(new FakeDisk(), wasKilled: false, step: 0);
            for (int step = 1; step <= Steps; step++)
            {
                try
                {
                    Take(step);
                }
                catch (PowerCutException)
                {
                    Crash((Survival)_random.Next(3), step);
                }
            }
        }

        private void Take(int step)
        {
            switch (_random.Next(200))
            {
                case < 60: _logs[_random.Next(2)].Step(); break;
                case < 125: _rig.Pass(); break;
                case < 175: _rig.Commit(); break;
                case < 183: _rig.Time.Advance(TimeSpan.FromMilliseconds(_random.Next(300))); _rig.Store.RunIdle(); break;
                case < 189: _rig.Compact(steps: _random.Next(40)); break;
                case < 192: Crash((Survival)_random.Next(3), step); break;
                case < 194: _rig.Disk.CallsUntilPowerCut = 1 + _random.Next(20); break;
                case < 198: _rig.Disk.BytesUntilPowerCut = _random.Next(3000); break;
                case < 199: _rig.Disk.CapacityBytes = _rig.Disk.CapacityBytes < long.MaxValue ? long.MaxValue : _rig.Disk.UsedBytes; break;
                default: _rig.Disk.FailSyncs = _random.Next(2) == 0; break;
            }

            States.Add(_rig.Groups.Writes.State);
            Array.ForEach(_logs, static log => log.Listen());
        }

        private void Crash(Survival survival, int step)
        {
            Compactions += _rig.Store.Status.Compaction!.Runs;
            Open(_rig.Disk.Restart(survival, _random), wasKilled: survival == Survival.All, step);
        }

        private void Open(FakeDisk disk, bool wasKilled, int step)
        {
            StoreOptions options = _keys.Options with
            {
                Durability = (Durability)(seed % 3),
                SegmentBytes = 8192,
                PendingBytesMax = 1L << (11 + _random.Next(8)),
            };
            _rig = new LogRig(disk, options, keptBytesMax: _random.Next(5000));
            Array.ForEach(_logs, log => log.Open(_rig, wasKilled, $"seed {seed}, step {step}"));
        }
    }
}
