using AkkaKv.Core.Kernel;
using AkkaKv.Core.Trees;
using Google.Protobuf.Collections;

namespace AkkaKv.Wire.Codec;

/// <summary>The messages about Merkle trees, between the protocol's records and the wire's.</summary>
internal static class TreeMessages
{
    [Checks]
    public static void Check(V1.TreeNodesRequest request)
    {
        Fields.Require(request.Level <= TreeShape.LeavesMax, "a tree has few levels", request.Level);
        CheckPlaces(request.Leaves, request.Groups, TreeNodesRequest.GroupsMax, "a question names at most 64 groups");
    }

    [Checks]
    public static void Check(V1.TreeNodesResponse response)
    {
        int nodes = Math.Max(response.Hashes.Count, response.Keys.Count);
        Fields.Require(nodes <= TreeNodesResponse.NodesMax, "an answer tells at most 2048 nodes", nodes);
    }

    [Checks]
    public static void Check(V1.TreeKeysRequest request) =>
        CheckPlaces(request.Leaves, request.Of, TreeKeysRequest.LeavesMax, "a question names at most 1024 leaves");

    [Converts]
    public static V1.TreeKeysResponse ToProto(TreeKeysResponse told)
    {
        var proto = new V1.TreeKeysResponse { Ticket = told.Ticket, State = (uint)told.State };
        if (told.NextCursor >= 0)
            proto.NextCursor = (ulong)told.NextCursor;
        foreach (KeyVersion key in told.Keys)
        {
            proto.Keys.Add(Fields.Opaque(key.Key.Bytes));
            proto.Versions.Add(key.Version);
        }

        return proto;
    }

    [Converts]
    public static TreeKeysResponse FromProto(V1.TreeKeysResponse told)
    {
        Fields.Require(told.Keys.Count <= TreeKeysResponse.KeysMax, "an answer tells at most 65536 keys", told.Keys.Count);
        Fields.Require(
            told.Keys.Count == told.Versions.Count, "every key has a version", (told.Keys.Count, told.Versions.Count));
        Fields.Require(told.NextCursor <= long.MaxValue, "a cursor is not negative", told.NextCursor);
        var keys = new KeyVersion[told.Keys.Count];
        for (int i = 0; i < keys.Length; i++)
            keys[i] = new KeyVersion(Fields.KeyOf(told.Keys[i]), told.Versions[i]);
        return new TreeKeysResponse(told.Ticket, StateOf(told.State), keys, told.HasNextCursor ? (long)told.NextCursor : -1);
    }

    [Converts]
    public static TreeState StateOf(uint state) =>
        (TreeState)Fields.IntOf(state, 0, (int)TreeState.Busy, "a tree's state is one that is known");

    private static void CheckPlaces(uint leaves, RepeatedField<uint> places, int placesMax, string rule)
    {
        Fields.Require(leaves is >= TreeShape.LeavesMin and <= TreeShape.LeavesMax, "a tree has 32 to 32768 leaves", leaves);
        Fields.Require(places.Count >= 1 && places.Count <= placesMax, rule, places.Count);
        foreach (uint place in places)
            Fields.Require(place < TreeShape.LeavesMax, "a place in a tree is less than 32768", place);
    }
}
