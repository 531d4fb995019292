using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage.Tests.Faults;

/// <summary>
/// Runs random operations, compactions, crashes and reopenings against a model: a dictionary of the values that each key may have.
/// </summary>
public class StoreModelTests(ITestOutputHelper output)
{
    private const int Steps = 600;
    private const int Keys = 10;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(7)]
    [InlineData(8)]
    [InlineData(9)]
    [InlineData(10)]
    [InlineData(11)]
    [InlineData(12)]
    public void The_store_agrees_with_the_model_for_fixed_seeds(ulong seed) => new Life(seed).Run();

    [Fact]
    public void The_store_agrees_with_the_model_for_the_seed_of_today()
    {
        ulong seed = (ulong)Environment.TickCount64;
        output.WriteLine($"seed {seed}: add it to the theory above when it fails");
        new Life(seed).Run();
    }

    private sealed class Life(ulong seed)
    {
        private readonly RandomSource _random = new(seed);
        private readonly Dictionary<Place, byte[]?> _sure = [];
        private readonly Dictionary<Place, List<byte[]?>> _maybe = [];
        private readonly List<(Place Place, byte[]? Value, ulong Ticket)> _staged = [];
        private readonly Dictionary<ulong, ulong> _lastDotOfWriter = [];
        private FakeDisk _disk = new();
        private StoreDriver? _driver;

        public void Run()
        {
            for (int step = 0; step < Steps; step++)
            {
                try
                {
                    _driver ??= Open();
                    Take(step);
                }
                catch (PowerCutException)
                {
                    Reopen(_random.Next(2) == 0 ? Survival.Nothing : Survival.AnyPieces);
                }
            }
        }

        private void Take(int step)
        {
            switch (_random.Next(28))
            {
                case < 9:
                    Stage();
                    break;
                case < 13:
                    Commit();
                    break;
                case < 15:
                    NoteDots(_driver!.ReserveDots(), step);
                    Settle();
                    break;
                case < 17:
                    Look(step);
                    break;
                case 17:
                    _driver!.Store.RunIdle();
                    break;
                case 18:
                    Close();
                    break;
                case 19:
                    Crash();
                    break;
                case 20:
                    _disk.CallsUntilPowerCut = 1 + _random.Next(12);
                    break;
                default:
                    Compact();
                    break;
            }
        }

        private void Compact()
        {
            _driver!.Time.Advance(TimeSpan.FromMilliseconds(_random.Next(300)));
            for (int steps = _random.Next(20); steps > 0; steps--)
                _driver.CompactionStep();
        }

        private StoreDriver Open() =>
            new(_disk, StoreDriver.Options(_random.NextUInt64()) with { SegmentBytes = 8192 }, loops: 1 + _random.Next(3));

        // One operation in three is a removal.
        private void Stage()
        {
            var place = new Place("key-" + _random.Next(Keys), _random.Next(5) == 0 ? null : (StoreSpace)_random.Next(2));
            byte[]? value = _random.Next(3) == 0 ? null : AnyValue();
            _staged.Add((place, value, place.Stage(_driver!, value)));
            if (!_maybe.TryGetValue(place, out List<byte[]?>? values))
                _maybe.Add(place, values = []);
            values.Add(value);
        }

        private byte[] AnyValue()
        {
            var value = new byte[1 + _random.Next(_random.Next(10) == 0 ? 12_000 : 300)];
            for (int i = 0; i < value.Length; i++)
                value[i] = (byte)_random.NextUInt64();
            return value;
        }

        private void Commit()
        {
            _driver!.Commit();
            Settle();
        }

        private void Settle()
        {
            foreach ((Place place, byte[]? value, ulong ticket) in _staged)
            {
                (place.Space is null ? _driver!.FactAnswers[ticket] : _driver!.Answers[ticket] == StoreOutcome.Done).ShouldBeTrue();
                _sure[place] = value;
                _maybe.Remove(place);
            }

            _staged.Clear();
        }

        private void Close()
        {
            Commit();
            _driver!.Dispose();
            _driver = null;
        }

        // In half of the cases a batch is written but not yet synced.
        private void Crash()
        {
            if (_random.Next(2) == 0)
            {
                _driver!.EndTurn();
                _driver.Store.WriteQueued();
            }

            Reopen((Survival)_random.Next(3));
        }

        private void Reopen(Survival survival)
        {
            _disk = _disk.Restart(survival, _random);
            _driver = Open();
            _staged.Clear();
            foreach (Place place in Places())
            {
                byte[]? found = place.Read(_driver);
                bool known = Same(found, _sure.GetValueOrDefault(place))
                    || (_maybe.TryGetValue(place, out List<byte[]?>? values) && values.Exists(value => Same(found, value)));
                known.ShouldBeTrue($"seed {seed}: {place} after {survival}");
                _sure[place] = found;
            }

            _maybe.Clear();
        }

        private void Look(int step)
        {
            var seen = new HashSet<(string, StoreSpace)>();
            for (int loop = 0; loop < _driver!.Loops; loop++)
            {
                foreach (StoreSpace space in Enum.GetValues<StoreSpace>())
                {
                    foreach (string key in _driver.Keys(loop, space))
                        seen.Add((key, space)).ShouldBeTrue($"seed {seed}, step {step}: {key} twice");
                }
            }

            foreach (Place place in Places())
            {
                byte[]? sure = _sure.GetValueOrDefault(place);
                Same(place.Read(_driver), sure).ShouldBeTrue($"seed {seed}, step {step}: {place}");
                if (place.Space is { } space)
                    seen.Contains((place.Key, space)).ShouldBe(sure is not null, $"seed {seed}, step {step}: {place}");
            }

            StoreStatus status = _driver.Store.Status;
            status.Keys.ShouldBe(seen.Count(place => place.Item2 == StoreSpace.Objects), $"seed {seed}, step {step}");
            status.HintKeys.ShouldBe(seen.Count(place => place.Item2 == StoreSpace.Hints), $"seed {seed}, step {step}");
        }

        private static IEnumerable<Place> Places() =>
            from number in Enumerable.Range(0, Keys)
            from space in new StoreSpace?[] { StoreSpace.Objects, StoreSpace.Hints, null }
            select new Place("key-" + number, space);

        private void NoteDots(StoreReserveDotsResponse dots, int step)
        {
            dots.Outcome.ShouldBe(StoreOutcome.Done);
            dots.First.ShouldBeGreaterThan(_lastDotOfWriter.GetValueOrDefault(dots.WriterId), $"seed {seed}, step {step}");
            _lastDotOfWriter[dots.WriterId] = dots.First + (ulong)dots.Count - 1;
        }

        private static bool Same(byte[]? left, byte[]? right) =>
            left is null || right is null ? left == right : left.AsSpan().SequenceEqual(right);
    }

    /// <summary>A key of a space; without a space a fact.</summary>
    private readonly record struct Place(string Key, StoreSpace? Space)
    {
        public ulong Stage(StoreDriver driver, byte[]? value) => (Space, value) switch
        {
            (null, _) => driver.StageFact(Key, value ?? []),
            ({ } space, null) => driver.StageRemoval(Key, space),
            ({ } space, _) => driver.Stage(Key, value, space),
        };

        public byte[]? Read(StoreDriver driver)
        {
            if (Space is { } space)
                return driver.Value(Key, space);
            byte[] fact = driver.Fact(Key);
            return fact.Length == 0 ? null : fact;
        }
    }
}
