using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Checks the history of one key with ordered writes. Its last command has read the key after healing.</summary>
internal sealed class OrderChecker(SimWorld world, OrderedCalls calls)
{
    public const string Once = "an acknowledged ordered write counts once, and a refused one never";
    public const string Popped = "no element is popped twice";
    public const string Serial = "sets and deletes take effect one at a time, so SET NX has one winner";
    public const string Fenced = "a write with an unknown outcome does not displace a later one";
    public const string Merged = "unordered updates survive beside ordered writes";

    private string? Final => calls.History.LastOrDefault()?.Reply;

    // The copies of an unordered write may be hints on any node.
    private bool KeepsUnordered => world.Excuses.Checks(
        "merging keys, for lost writes", RunEvidence.CopiesLost(world, calls.Key, 0, long.MaxValue) == 0 ? null : Excuses.LostCopies);

    /// <summary>Each write has added its number and a comma. APPEND replies with the new length.</summary>
    public void CheckLog()
    {
        if (Final is not { } log)
            return;
        RequireOnce(Named("append", "swap"), log.Split(','), mayLack: 0);
        foreach (OrderedCommand append in Acknowledged("append"))
        {
            int length = int.Parse(append.Reply!);
            Require(length <= log.Length && $",{log[..length]}".EndsWith($",{append.Number},", StringComparison.Ordinal), Once, append);
        }
    }

    public void CheckQueue()
    {
        string[] seen = [.. Acknowledged("lpop", "lrange").SelectMany(static one => one.Reply!.Split(' ')).Where(static one => one != "")];
        Require(seen.Distinct().Count() == seen.Length, Popped, string.Join(' ', seen));
        int mayLack = Final is not null && KeepsUnordered ? Named("lpop").Count(static pop => pop.IsUnknown) : int.MaxValue;
        RequireOnce(Named("rpush"), seen, mayLack);
    }

    /// <summary>Each command has added 1, and replies with the sum.</summary>
    /// <param name="isAlwaysOrdered">The command is refused without a majority.</param>
    public void CheckSum(string name, bool isAlwaysOrdered)
    {
        OrderedCommand[] all = [.. Named(name)], known = [.. Acknowledged(name)];
        foreach (OrderedCommand one in isAlwaysOrdered ? known : known.TakeLast(Final is not null && KeepsUnordered ? 1 : 0))
        {
            int sum = int.Parse(one.Reply!);
            Require(sum > known.Count(other => other.Returned < one.Invoked), Once, one);
            Require(sum <= all.Count(other => !other.IsRefused && other.Invoked <= one.Returned), Once, one);

            // The reply of an increment without a majority may count writes that are later undone.
            Require(!isAlwaysOrdered || known.Count(other => other.Reply == one.Reply) == 1, Once, one);
        }
    }

    /// <summary>A field is named by the number of the command that has set it. A removal has the field in its name.</summary>
    public void CheckFields()
    {
        if (Final?.Split(' ') is not { } fields || !KeepsUnordered)
            return;
        foreach (OrderedCommand set in Named("hsetnx", "update"))
        {
            bool isThere = fields.Contains($"{set.Number}");
            Require(isThere || set.Reply is null || Named($"unset {set.Number}").Any(static one => !one.IsRefused), Merged, set);
            Require(!isThere || !set.IsRefused, Once, set);
            Require(!isThere || !Acknowledged($"unset {set.Number}").Any(), Merged, set);
        }
    }

    public void CheckRegister()
    {
        foreach (OrderedCommand read in Acknowledged("getset", "getdel").Where(static one => one.Reply != ""))
        {
            OrderedCommand source = calls.History[int.Parse(read.Reply!) - 1];
            bool isReplaced = Acknowledged("set", "del", "getset", "getdel")
                .Any(later => later.Invoked > source.Deadline && later.Returned < read.Invoked);
            Require(!isReplaced || !source.IsUnknown, Fenced, read);
        }

        RegisterCall? impossible = Linearizability.FirstImpossible([.. calls.History.Where(static one => !one.IsRefused).Select(CallOf)]);
        Require(impossible is null, Serial, impossible);
    }

    // The value 0 is an absent key.
    private static RegisterCall CallOf(OrderedCommand one)
    {
        (long? read, long? wrote, long? readOtherThan) = (one.Name, one.Reply) switch
        {
            ("setnx", "0") => (null, null, 0),
            ("setnx", _) => (0, one.Number, null),
            ("del", "0") => (0, null, null),
            ("del", "1") => (null, 0, 0),
            ("getset", { } old) => (long.Parse($"0{old}"), one.Number, null),
            ("getdel", { } old) => (long.Parse($"0{old}"), 0, null),
            ("del" or "getdel", _) => (null, 0, null),
            _ => ((long?)null, (long?)one.Number, (long?)null),
        };
        return new RegisterCall(one.Invoked, one.Reply is null ? null : one.Returned, read, wrote, readOtherThan);
    }

    private void RequireOnce(IEnumerable<OrderedCommand> writes, string[] found, int mayLack)
    {
        foreach (OrderedCommand write in writes)
        {
            int times = found.Count(number => number == $"{write.Number}");
            Require(times <= (write.IsRefused ? 0 : 1) && (times == 1 || write.Reply is null || mayLack-- > 0), Once, write);
        }
    }

    private IEnumerable<OrderedCommand> Named(params string[] names) => calls.History.Where(one => names.Contains(one.Name));

    private IEnumerable<OrderedCommand> Acknowledged(params string[] names) => Named(names).Where(static one => one.Reply is not null);

    private void Require(bool condition, string promise, object? evidence)
    {
        if (!condition)
            world.Fail(promise, $"{calls.Key} ends as '{Final}' after {evidence}");
    }
}
