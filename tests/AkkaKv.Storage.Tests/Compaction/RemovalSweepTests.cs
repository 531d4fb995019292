using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Compaction;

/// <summary>A removal is dropped only after every older put of its key.</summary>
public class RemovalSweepTests
{
    private const int ColdKeys = 120;

    /// <summary>
    /// A dictionary is the model. Old files have too little garbage to be compacted, and a few of their keys and facts are removed while
    /// sweeps run. Each check opens what a power failure would leave.
    /// </summary>
    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void No_removed_key_returns_when_the_power_fails_during_a_sweep()
    {
        int seeds = int.TryParse(Environment.GetEnvironmentVariable("AKKAKV_SWEEP_SEEDS"), out int wanted) ? wanted : 40;
        Enumerable.Range(1, seeds).Count(seed => new Life((ulong)seed).Run()).ShouldBeGreaterThan(seeds * 3 / 4, "lives with a sweep");
    }

    private sealed class Life(ulong seed)
    {
        private readonly RandomSource _random = new(seed);
        private readonly Dictionary<string, byte[]?> _expected = [];
        private StoreDriver _driver = Open(new FakeDisk());

        /// <returns>Whether the oldest segment was rewritten.</returns>
        public bool Run()
        {
            for (int key = 0; key < ColdKeys; key++)
                Set(NameOf(key), new byte[150]);
            for (int step = 0; step < 120; step++)
            {
                for (int key = 0; key < 8; key++)
                    _driver.Stage($"passing-{step}-{key}", [1]);
                for (int key = 0; key < 8; key++)
                    _driver.StageRemoval($"passing-{step}-{key}");
                _driver.Commit();
                if (_random.Next(6) == 0)
                    Set(NameOf(_random.Next(ColdKeys)), _random.Next(4) == 0 ? [(byte)step] : null);
                Compact();
                if (_random.Next(4) == 0)
                    Check(Open(_driver.Disk.Restart(Survival.AnyPieces, _random)), step);
            }

            return !_driver.Disk.List().Contains("segment-0000000001.log");
        }

        private static StoreDriver Open(FakeDisk disk) => new(disk);

        private static string NameOf(int key) => key % 10 == 0 ? $"fact-{key}" : key % 10 == 1 ? $"hint-{key}" : $"object-{key}";

        private static StoreSpace SpaceOf(string name) => name[0] == 'h' ? StoreSpace.Hints : StoreSpace.Objects;

        private void Set(string name, byte[]? value)
        {
            if (name[0] == 'f')
                _driver.WriteFact(name, value ?? []).ShouldBeTrue();
            else
                (value is null ? _driver.Remove(name, SpaceOf(name)) : _driver.Write(name, value, SpaceOf(name))).ShouldBe(StoreOutcome.Done);
            _expected[name] = value;
        }

        private void Compact()
        {
            _driver.Time.Advance(TimeSpan.FromMilliseconds(200));
            _driver.Disk.CallsUntilPowerCut = _random.Next(30) == 0 ? 1 + _random.Next(20) : 0;
            try
            {
                for (int steps = _random.Next(40); steps > 0; steps--)
                    _driver.CompactionStep();
                _driver.Disk.CallsUntilPowerCut = 0;
            }
            catch (PowerCutException)
            {
                _driver = Open(_driver.Disk.Restart(Survival.AnyPieces, _random));
            }
        }

        private void Check(StoreDriver reopened, int step)
        {
            foreach ((string name, byte[]? value) in _expected)
            {
                byte[] found = name[0] == 'f' ? reopened.Fact(name) : reopened.Value(name, SpaceOf(name)) ?? [];
                found.AsSpan().SequenceEqual(value).ShouldBeTrue($"seed {seed}, step {step}: {name}");
            }

            reopened.Store.Status.Keys.ShouldBe(_expected.Count(key => key is { Key: ['o', ..], Value: not null }), $"seed {seed}, step {step}");
        }
    }
}
