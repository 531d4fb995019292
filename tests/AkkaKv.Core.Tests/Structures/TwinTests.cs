using System.Text.Json.Nodes;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Structures;

/// <summary>Random histories of three replicas, against a twin that keeps every operation and what it had seen.</summary>
public sealed class TwinTests
{
    private const int Seeds = 200;
    private const int Steps = 60;

    private static readonly string[] Maps = ["", "/a", "/a/a", "/b"];

    [Fact]
    public void Every_replica_shows_the_additions_that_no_removal_has_seen()
    {
        for (int seed = 0; seed < Seeds; seed++)
        {
            var history = new History(new Random(seed));
            for (int step = 0; step < Steps; step++)
            {
                int at = history.Step();
                List<string> shown = [.. FactsOf(history.ValueOf(at), "").Order(StringComparer.Ordinal)];
                string.Join("; ", shown).ShouldBe(string.Join("; ", history.Expected(at).Order(StringComparer.Ordinal)), $"seed {seed}, step {step}");
                history.CheckOrders(at, $"seed {seed}, step {step}");
            }
        }
    }

    [Fact]
    public void Every_value_that_is_read_can_be_written_to_another_key()
    {
        for (int seed = 0; seed < Seeds; seed++)
        {
            var history = new History(new Random(seed));
            for (int step = 0; step < Steps; step++)
                history.Step();
            string value = Owner.Sync(history.Owners)!;

            Owner.Three(value).A.Value.ShouldBe(value, $"seed {seed}");
        }
    }

    // Empty containers are no facts. An element of a list is a map that has its number as the name of its only field.
    private static IEnumerable<string> FactsOf(JsonNode? value, string path) => value switch
    {
        null => [],
        JsonArray list => list.SelectMany(element => FactsOf(element, path + "/#")),
        JsonObject typed when typed["$conflict"] is JsonArray all => all.SelectMany(one => FactsOf(one, path)),
        JsonObject typed when typed["$counter"] is { } sum => (long)sum == 0 ? [] : [$"{path} counter {sum}"],
        JsonObject typed when typed["$flag"] is { } flag => (bool)flag ? [$"{path} flag on"] : [],
        JsonObject typed when typed["$set"] is JsonArray members => members.Select(member => $"{path} set {member}"),
        JsonObject map => map.SelectMany(field => FactsOf(field.Value, $"{path}/{field.Key}")),
        _ => [$"{path} register {value}"],
    };

    /// <param name="Adds">The kind of its fact; null for none.</param>
    /// <param name="Removes">The start of the facts that it removes; null for none.</param>
    private sealed record Event(string Path, string? Adds, string Value, string? Removes, HashSet<Event> Seen)
    {
        public string Fact => $"{Path}/ {Adds} {Value}";

        public bool Equals(Event? other) => ReferenceEquals(this, other);

        public override int GetHashCode() => System.Runtime.CompilerServices.RuntimeHelpers.GetHashCode(this);
    }

    private sealed class History(Random random)
    {
        private readonly HashSet<Event>[] _known = [[], [], []];
        private readonly HashSet<(string Before, string After)> _orders = [];
        private readonly HashSet<string> _moved = [];
        private int _number;

        public Owner[] Owners { get; } = [new(1), new(2), new(3)];

        public JsonNode? ValueOf(int at) => Owners[at].Value is { } json ? JsonNode.Parse(Owner.Bytes(json)) : null;

        /// <returns>The replica that has changed.</returns>
        public int Step()
        {
            (int at, int other) = (random.Next(3), random.Next(3));
            if (random.Next(3) == 0)
            {
                Owners[at].Merge(Owners[other].Set);
                _known[at].UnionWith(_known[other]);
                return at;
            }

            SiblingSet before = Owners[at].Set;
            (Update update, Event happened) = Draw(at, $"{++_number}", [.. _known[at]]);
            Owners[at].Run(update);
            Owners[at].Set.Includes(before).ShouldBeTrue();
            _known[at].Add(happened);
            return at;
        }

        public IEnumerable<string> Expected(int at) => _known[at]
            .Where(one => one.Adds is not null && !_known[at].Any(later =>
                later.Removes is { } start && later.Seen.Contains(one) && one.Fact.StartsWith(start, StringComparison.Ordinal)))
            .GroupBy(one => (one.Path, one.Adds))
            .SelectMany(same => same.Key.Adds == "counter"
                ? [$"{same.Sum(one => long.Parse(one.Value))}"]
                : same.Select(one => one.Value).Distinct(), (same, value) => $"{same.Key.Path} {same.Key.Adds} {value}")
            .Where(fact => !fact.EndsWith("counter 0", StringComparison.Ordinal));

        /// <summary>Two elements that were never moved have the same order on every replica at every time.</summary>
        public void CheckOrders(int at, string where)
        {
            foreach (string[] names in Maps.Select(map => NamesAt(at, map + "/list").Where(name => !_moved.Contains(name)).ToArray()))
            {
                foreach ((int index, string before) in names.Index())
                {
                    names.Skip(index + 1).Where(after => _orders.Contains((after, before))).ShouldBeEmpty(where);
                    _orders.UnionWith(names.Skip(index + 1).Select(after => (before, after)));
                }
            }
        }

        private string[] NamesAt(int at, string path) =>
            path.Split('/').Skip(1).Aggregate(ValueOf(at), (node, name) => node?[name]) is JsonArray list
                ? [.. list.Select(element => element!.AsObject().Single().Key)]
                : [];

        // All types but the list share two fields, so that they conflict.
        private (Update, Event) Draw(int at, string number, HashSet<Event> seen)
        {
            (string map, string member, var update) = (Maps[random.Next(Maps.Length)], $"m{random.Next(3)}", new Update());
            (string path, string list, int amount) = (map + (random.Next(2) == 0 ? "/x" : "/y"), map + "/list", random.Next(-5, 10));
            string[] names = NamesAt(at, list);
            int index = random.Next(Math.Max(1, names.Length));
            (string element, string last) = ($"{list}/#/{names.ElementAtOrDefault(index)}", $"{list}/#/{names.LastOrDefault()}");
            JsonObject added = new() { [number] = new JsonObject { ["$counter"] = 1 } };
            Event insertion = new($"{list}/#/{number}", "counter", "1", null, seen);
            return random.Next(names.Length == 0 ? 13 : 20) switch
            {
                0 or 1 or 2 => (update.Increment(path, amount), new(path, "counter", $"{amount}", null, seen)),
                3 => (update.Reset(path), new(path, null, "", $"{path}/ counter", seen)),
                4 => (update.Include(path, member), new(path, "set", member, null, seen)),
                5 => (update.Exclude(path, member), new(path, null, "", $"{path}/ set {member}", seen)),
                6 => (update.Enable(path), new(path, "flag", "on", null, seen)),
                7 => (update.Disable(path), new(path, null, "", $"{path}/ flag", seen)),
                8 => (update.Set(path, number), new(path, "register", number, $"{path}/", seen)),
                9 => (update.Unset(path), new(path, null, "", $"{path}/", seen)),
                10 when map != "" => (update.Unset(map), new(map, null, "", $"{map}/", seen)),
                10 or 11 or 12 => (update.Push(list, added, front: amount < 0), insertion),
                13 or 14 => (Inserting(index), insertion),
                15 => (update.Unset($"{list}/{index}"), new(element, null, "", $"{element}/", seen)),
                16 => (update.Pop(list), new(last, null, "", $"{last}/", seen)),
                17 => (Moving(random.Next(names.Length)), new(element, null, "", null, seen)),
                _ => (update.Increment($"{list}/{index}/{names[index]}", 100), new(element, "counter", "100", null, seen)),
            };

            Update Inserting(int place)
            {
                _orders.UnionWith(names.Select((name, position) => position < place ? (name, number) : (number, name)));
                return update.Insert($"{list}/{place}", added);
            }

            Update Moving(int place)
            {
                _moved.Add(names[index]);
                return update.Move($"{list}/{index}", $"{list}/{place}");
            }
        }
    }
}
