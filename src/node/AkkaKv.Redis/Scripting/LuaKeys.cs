using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KeraLua;

namespace AkkaKv.Redis.Scripting;

/// <summary>Puts the keys of tables in order. Lua's own order depends on a random seed of each interpreter.</summary>
/// <remarks>
/// Scripts store what they encode and compare it later, so this order must never change: positive whole numbers, other numbers,
/// strings by their bytes, false, true. Other keys follow by their address, which no Lua repeats.
/// </remarks>
internal sealed unsafe class LuaKeys(LuaLimits limits) : IDisposable
{
    private const int SearchedKeysMax = 16;

    // The keys of a nested table follow those of the table around it.
    private readonly LuaBuffer<Key> _keys = new(limits);

    private enum Rank
    {
        Index,
        Number,
        Text,
        Boolean,
        Reference,
    }

    /// <returns>The number of keys and the largest one; null unless all are positive whole numbers.</returns>
    public (int Count, double Largest)? ShapeOfArray(LuaStack lua, int table)
    {
        (int top, int count, double largest) = (lua.GetTop(), 0, 0);
        for (lua.PushNil(); lua.Next(table); lua.Pop(1))
        {
            limits.Step(lua);
            if (KeyAt(lua, top + 1) is not { Rank: Rank.Index } key)
            {
                lua.SetTop(top);
                return null;
            }

            (count, largest) = (count + 1, Math.Max(largest, key.Number));
        }

        return (count, largest);
    }

    /// <summary>It may leave values on the stack, which must stay until <see cref="Release"/>.</summary>
    /// <returns>The positions of the keys, for <see cref="PushEntry"/>.</returns>
    public (int First, int End) Sort(LuaStack lua, int table)
    {
        int first = _keys.Count;
        for (lua.PushNil(); lua.Next(table); limits.Step(lua))
        {
            lua.Pop(1);
            Key key = KeyAt(lua, lua.GetTop());
            _keys.Add(lua, key);
            if (key.Rank != Rank.Reference)
                continue;
            limits.Descend(lua, 0);
            lua.PushCopy(-1);
        }

        _keys.Items[first..].Sort();
        return (first, _keys.Count);
    }

    /// <summary>Pushes a key and its value.</summary>
    public void PushEntry(LuaStack lua, int table, int position)
    {
        PushKey(lua, position);
        lua.PushCopy(-1);
        lua.RawGet(table);
    }

    public void Release(int first) => _keys.Truncate(first);

    public void Clear() => _keys.Clear();

    public void Dispose() => _keys.Dispose();

    /// <summary>A host function of a table: the list of its keys.</summary>
    public int List(LuaStack lua)
    {
        (int first, int end) = Sort(lua, 1);
        lua.CreateTable(end - first, 0);
        for (int at = first; at < end; at++)
        {
            PushKey(lua, at);
            lua.RawSetInteger(-2, at - first + 1);
        }

        return 1;
    }

    /// <summary>A host function of a table: whether Lua itself yields the keys 1 to n, and no others.</summary>
    public int IsSequence(LuaStack lua)
    {
        lua.PushNil();
        for (int expected = 1; lua.Next(1); expected++)
        {
            limits.Step(lua);
            lua.Pop(1);
            if (lua.Type(-1) != LuaType.Number || lua.ToNumber(-1) != expected)
                return 0;
        }

        lua.PushBoolean(true);
        return 1;
    }

    /// <summary>A host function of a table and a key or nil: true and the next entry. Nothing for a large table.</summary>
    public int Successor(LuaStack lua)
    {
        lua.PushNil();
        for (int count = 0; lua.Next(1); lua.Pop(1))
        {
            if (++count > SearchedKeysMax)
                return 0;
        }

        (int at, int end) = Sort(lua, 1);
        while (at < end && lua.Type(2) != LuaType.Nil && _keys.Items[at].CompareTo(KeyAt(lua, 2)) <= 0)
            at++;
        lua.PushBoolean(true);
        if (at == end)
            return 1;
        PushEntry(lua, 1, at);
        return 3;
    }

    private static Key KeyAt(LuaStack lua, int index)
    {
        switch (lua.Type(index))
        {
            case LuaType.String:
                ReadOnlySpan<byte> text = lua.BytesAt(index);
                return new(Rank.Text, text.Length, (nint)Unsafe.AsPointer(ref MemoryMarshal.GetReference(text)), 0);
            case LuaType.Number:
                double number = lua.ToNumber(index);
                return new(number >= 1 && double.IsInteger(number) ? Rank.Index : Rank.Number, 0, 0, number);
            case LuaType.Boolean:
                return new(Rank.Boolean, 0, 0, lua.ToBoolean(index) ? 1 : 0);
            default:
                return new(Rank.Reference, index, lua.AddressAt(index), 0);
        }
    }

    private void PushKey(LuaStack lua, int position)
    {
        limits.Step(lua);
        Key key = _keys.Items[position];
        switch (key.Rank)
        {
            case Rank.Text: lua.PushBytes(key.Text); break;
            case Rank.Boolean: lua.PushBoolean(key.Number != 0); break;
            case Rank.Reference: lua.PushCopy(key.LengthOrSlot); break;
            default: lua.PushNumber(key.Number); break;
        }
    }

#pragma warning disable MA0097 // Only sorting compares keys.
    private readonly record struct Key(Rank Rank, int LengthOrSlot, nint Address, double Number) : IComparable<Key>
#pragma warning restore MA0097
    {
        public ReadOnlySpan<byte> Text => new((byte*)Address, LengthOrSlot);

        public int CompareTo(Key other) => Rank != other.Rank ? Rank - other.Rank : Rank switch
        {
            Rank.Text => Text.SequenceCompareTo(other.Text),
            Rank.Reference => Address.CompareTo(other.Address),
            _ => Number.CompareTo(other.Number),
        };
    }
}
