using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Simulation.Raft;

/// <summary>The record of one key, which is a counter. As in the product, a merge keeps the later ballot.</summary>
internal readonly record struct Cell(int Key, ulong Ballot, long Value)
{
    /// <summary>What the owners of the first ring have before its log begins.</summary>
    public static Cell First(int key) => new(key, OrderBallot.StartOf(1), Value: 100);

    public static ReadOnlyMemory<byte> Encode(IEnumerable<Cell> cells)
    {
        var output = new ByteWriter(32);
        foreach (Cell cell in cells)
        {
            output.VarInt((ulong)cell.Key);
            output.VarInt(cell.Ballot);
            output.VarInt((ulong)cell.Value);
        }

        return output.Written;
    }

    public static List<Cell> Decode(ReadOnlyMemory<byte> bytes)
    {
        (var input, List<Cell> cells) = (new ByteReader(bytes), []);
        while (input.Left > 0)
            cells.Add(new Cell((int)input.VarInt(), input.VarInt(), (long)input.VarInt()));
        return cells;
    }

    public void MergeInto(Cell[] cells) => cells[Key] = Ballot > cells[Key].Ballot ? this : cells[Key];

    public override string ToString() => $"key {Key} = {Value} at {OrderBallot.TermOf(Ballot)}.{(uint)Ballot}";
}
