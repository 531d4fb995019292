using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Registers;
using AkkaKv.Core.Topology;
using static AkkaKv.Core.Tests.Topology.TopologyWorld;

namespace AkkaKv.Core.Tests.Topology;

public sealed class FloorTests
{
    private const long Today = 1_800_000_000_000;
    private const long DayMillis = 86_400_000;

    private static readonly NumberFloors Floors = NumberFloors.None.After(Today);

    [Fact]
    public void A_member_that_was_away_learns_the_floors_and_no_decision_lowers_them()
    {
        TopologyWorld world = Founded(FormatLevels.Newest);
        world.Crash(Named(3));

        Raise(world, Floors).IsDone.ShouldBeTrue();
        Raise(world, new NumberFloors(1, 1, Today + 1)).IsDone.ShouldBeTrue();
        world.Start(Named(3));

        world.Until(() => world.Alive.All(node => world.RingOf(node).Topology.Floors == Floors with { Millis = Today + 1 }), "raised");
        ClusterConfiguration last = world.History.Values.Last();
        last.OwnersEpoch.ShouldBe(1);
        ClusterConfiguration lowered = FormatRules.Activate(last) with { Floors = Floors };
        ConfigurationRules.CanFollow(last, lowered).ShouldBeFalse();
        ConfigurationRules.WhyNotAdopt(last, lowered).ShouldNotBeNull();
        Raise(world, Floors with { Round = RegisterState.RoundMax }).Detail.Text.ShouldContain("too few numbers");
    }

    [Fact]
    public void The_floors_rise_under_the_label_of_an_earlier_release()
    {
        TopologyWorld world = Founded(FormatLevel.Baseline);

        Raise(world, Floors).IsDone.ShouldBeTrue();

        (world.History.Values.Last().Floors, world.History.Values.Last().Formats.Active).ShouldBe((Floors, FormatLevel.Baseline));
    }

    [Fact]
    public void Versions_of_old_and_new_keys_continue_above_the_floor()
    {
        var world = new TestWorld(votes: true, isFounded: true);
        world.Execute(0, RegisterWorld.Put("before", "old")).Value.Succeeded.ShouldBeTrue();

        world.Adopt(world.Topology with { Epoch = 2, OwnersEpoch = 1, Floors = Floors });

        foreach (string key in new[] { "old", "new" })
        {
            StepResult written = world.Execute(0, RegisterWorld.Put("after", key)).Value.Steps[0];
            RegisterState.RoundOf((ulong)written.Version).ShouldBeGreaterThan(Floors.Round);
        }
    }

    [Fact]
    public void A_second_restore_continues_above_the_first_whichever_backup_it_uses()
    {
        NumberFloors[] backups = [new(5, 5, Today - (9 * DayMillis)), new(900, 900, Today - DayMillis)];

        foreach (NumberFloors first in backups.Select(backup => backup.After(Today)))
        {
            var used = new NumberFloors(first.Round + (86_400 * 64), first.Counter + 86_400_000_000, Today + DayMillis);
            backups.Append(first).ShouldAllBe(backup => backup.After(Today + DayMillis).Covers(used));
        }
    }

    [Fact]
    public void The_stored_form_of_a_configuration_with_floors_stays_readable()
    {
        byte[] stored = Convert.FromHexString(
            "84" + "050607" + "03" + "0700000000000000" + "1001030000" + "01" + "0161" + "000000000000F03F" + "00000000"
            + "0900000000000000" + "000000" + "000000" + "02020301");

        ConfigurationCodec.TryDecode(stored, out ClusterConfiguration? read).ShouldBeTrue();

        read!.Floors.ShouldBe(new NumberFloors(5, 6, 7));
    }

    private static TopologyChangeResponse Raise(TopologyWorld world, NumberFloors floors) =>
        world.AskNow<TopologyChangeResponse>(Named(1), to => new RaiseFloorsRequest(floors, to));

    private static TopologyWorld Founded(FormatLevel formats)
    {
        var world = new TopologyWorld(1, formats: formats);
        world.Advance(TimeSpan.FromSeconds(5));
        return world;
    }
}
