using System.Security.Cryptography;
using System.Text;
using Akka.Actor;
using Akka.Cluster;
using AkkaKv.Api.Pbm;
using AkkaKv.Node.Members;

namespace AkkaKv.Node.Pbm;

/// <summary>The questions before dangerous changes.</summary>
internal static class Confirmation
{
    /// <summary>Asks if at most half of the members would remain reachable: of the Akka cluster, or of a store that ends with it.</summary>
    public static async Task RequireForMajorityAsync(CommandCall call, Cluster cluster, IReadOnlyList<Member> removed)
    {
        if (!removed.Any(Stays))
            return;
        ClusterEvent.CurrentClusterState state = cluster.State;
        Member[] remaining = [.. state.Members.Where(Stays).Except(state.Unreachable).Except(removed)];
        Address[] addresses = [.. removed.Select(static member => member.Address)];
        string without = $"Without {string.Join<Address>(", ", addresses)}, only";
        if (2 * remaining.Length <= state.Members.Count)
        {
            Require(call, $"{without} {remaining.Length} of {state.Members.Count} members remain reachable: no majority.", addresses);
        }
        else if (call.Target.Rejoin is null && (await call.Target.Node.MembersAsync(call.Cancellation)).ValueOrDefault is { } nodes)
        {
            // Akka forgets the members that have left, and the store does not.
            string?[] ending = await Task.WhenAll(state.Members.Except(remaining).Select(member => NameOfAsync(cluster, member)));
            int running = nodes.Count(node => (node.Reachable || node.Self) && !ending.Contains(node.Name));
            if (2 * running <= nodes.Count)
                Require(call, $"{without} {running} of the store's {nodes.Count} nodes run: no majority.", addresses);
        }
    }

    /// <summary>An answer covers only the members of its question, because others may become unreachable meanwhile.</summary>
    public static void Require(CommandCall call, string question, IEnumerable<Address> members)
    {
        string answer = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join(' ', members))));
        if (call.Request.Confirm != PbmRequest.Yes && call.Request.Confirm != answer)
            throw new CommandException(PbmEnd.Unconfirmed, question, answer);
    }

    private static bool Stays(Member member) => member.Status is MemberStatus.Joining or MemberStatus.WeaklyUp or MemberStatus.Up;

    private static async Task<string?> NameOfAsync(Cluster cluster, Member member) =>
        NodeRoles.NameOf(member) ?? (await AkkaMembers.DescribeAsync(cluster.System, member.Address))?.Member?.Name;
}
