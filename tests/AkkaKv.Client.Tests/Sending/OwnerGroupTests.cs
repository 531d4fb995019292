using AkkaKv.Client.Sending;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.Client.Tests.Sending;

/// <summary>Eight nodes and eight partitions. A call is a number, whose last three bits are its partition.</summary>
public sealed class OwnerGroupTests
{
    private const int Nodes = 8;

    private readonly List<int> _calls = [.. Enumerable.Range(0, 64).Select(number => number * 3)];
    private readonly FakeTimeProvider _time = new();
    private readonly EndpointRing _ring;

    public OwnerGroupTests() =>
        _ring = new(new() { Endpoints = [.. Enumerable.Range(0, Nodes).Select(node => new Uri($"http://node-{node}.invalid"))] }, _time);

    [Theory]
    [InlineData(1, 8)]
    [InlineData(3, 4)]
    [InlineData(8, 1)]
    public void Each_call_goes_to_one_of_its_owners_in_few_batches(int n, int batchesMax)
    {
        NodeEndpoint[][] owners = Learn(n);

        for (int turn = 0; turn < n; turn++)
        {
            var groups = Group();

            groups.Count.ShouldBeLessThanOrEqualTo(batchesMax);
            groups.SelectMany(group => group.Calls).ShouldBe(_calls, ignoreOrder: true);
            groups.ShouldAllBe(group => group.Calls.All(call => Array.IndexOf(owners[call % Nodes], group.Endpoint) >= 0));
        }
    }

    [Fact]
    public void Batches_take_turns_among_their_owners()
    {
        Learn(Nodes);

        Enumerable.Range(0, Nodes).Select(_ => Group().Single().Endpoint).ToArray().ShouldBe(_ring.Listed, ignoreOrder: true);
    }

    [Fact]
    public void The_calls_of_a_failed_owner_join_another_batch()
    {
        Learn(1);
        _ring.Listed[0].Fail();

        var groups = Group();

        groups.Select(group => group.Endpoint).ShouldBe(_ring.Listed[1..], ignoreOrder: true);
        groups.SelectMany(group => group.Calls).ShouldBe(_calls, ignoreOrder: true);
    }

    [Fact]
    public void An_update_goes_to_the_first_owner_that_has_not_failed()
    {
        NodeEndpoint[][] owners = Learn(3);
        _ring.Listed[0].Fail();

        var groups = Group(takesFirstOwner: true);

        groups.SelectMany(group => group.Calls).ShouldBe(_calls, ignoreOrder: true);
        groups.ShouldAllBe(group => group.Calls.All(call => owners[call % Nodes][call % Nodes == 0 ? 1 : 0] == group.Endpoint));
    }

    [Fact]
    public void Without_the_ring_all_calls_are_one_batch() => Group().ShouldHaveSingleItem().Calls.ShouldBe(_calls);

    private List<(NodeEndpoint Endpoint, List<int> Calls)> Group(bool takesFirstOwner = false) =>
        _ring.GroupByOwner(_calls, static call => (ulong)call << 61, takesFirstOwner);

    private NodeEndpoint[][] Learn(int n)
    {
        NodeEndpoint[] twice = [.. _ring.Listed, .. _ring.Listed];
        NodeEndpoint[][] owners = [.. Enumerable.Range(0, Nodes).Select(first => twice[first..(first + n)])];
        _ring.Routes = new RouteTable(_ring.Listed, owners, _time.GetTimestamp());
        return owners;
    }
}
