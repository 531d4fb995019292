using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Globalization;
using System.Net;
using System.Numerics;
using System.Reflection;
using System.Text;
using System.Text.Json;

namespace AkkaKv.Extensions.Tests.Buckets;

/// <summary>Makes types and their values, and shows values as text without any code of the product.</summary>
internal sealed class RandomShapes(Random random)
{
    private static readonly Dictionary<Type, Func<Random, object>> Leaves = new Func<Random, object>[]
    {
        r => r.Next(2) == 0, r => (byte)r.Next(), r => (sbyte)r.Next(), r => (short)r.Next(), r => (ushort)r.Next(), r => r.Next() - r.Next(),
        r => (uint)r.NextInt64(), r => r.NextInt64(), r => ulong.MaxValue - (ulong)r.Next(), r => (nint)r.Next(),
        r => Int128.MinValue + r.Next(), r => UInt128.MaxValue - (uint)r.Next(), r => BitConverter.Int16BitsToHalf((short)r.Next()),
        r => Any(r, BitConverter.Int32BitsToSingle(r.Next()), float.NaN, 0.1f), r => Any(r, r.NextDouble(), double.Epsilon, -0.0, double.PositiveInfinity),
        r => Any(r, decimal.MaxValue, 1.10m, r.Next() / 7m), r => Any(r, BigInteger.Zero, BigInteger.Pow(3, r.Next(99)) * 6),
        r => new Complex(r.Next(2), r.Next(2)), r => new Vector3(r.Next(2)), r => new Quaternion(1, 2, 3, r.Next(9)), r => Matrix3x2.CreateScale(r.Next(3)),
        r => Any(r, 'a', '"', '\ud800', '\ufffd'), r => new Rune('a' + r.Next(9)), TextOf, r => new StringBuilder(TextOf(r)),
        r => new DateTime(r.NextInt64(DateTime.MaxValue.Ticks), (DateTimeKind)r.Next(3)), r => DateTimeOffset.UnixEpoch.AddTicks(r.Next()).ToOffset(TimeSpan.FromHours(r.Next(9))),
        r => new TimeSpan(r.NextInt64()), r => DateOnly.FromDayNumber(r.Next(99_999)), r => new TimeOnly(r.Next()), r => new Guid(r.Next(), 1, 2, new byte[8]),
        r => Any(r, new Uri("http://a/b%20c"), new Uri("/a", UriKind.Relative), new Uri("/a")), r => new Version(1, r.Next(9)), r => (DayOfWeek)r.Next(9),
        r => (FileShare)r.Next(32), r => new IPAddress(r.Next()), r => new BitArray(r.Next(3), true), r => new Index(r.Next(2)), r => new Range(r.Next(2), 5),
        r => System.Drawing.Color.FromArgb(r.Next()), r => new System.Drawing.Point(r.Next(9), 1), r => JsonSerializer.SerializeToElement(new { a = r.Next(9) }),
        r => new Doubling(r.Next(3)), r => new Trimming("") with { Text = Any(r, "a", " a") }, r => new Counting { Number = r.Next(9) },
        r => new Defaulted { Number = r.Next(2) }, r => new OpaqueId(r.Next(2)), r => new Line(TextOf(r), r.Next(9)),
        r => r.Next(2) == 0 ? new Playlist() : new Playlist().Add("a"), r => new PagedList { Total = r.Next(2) }, r => new ArrayList(new int[r.Next(2)]),
    }.ToDictionary(make => make(new Random(1)).GetType());

    private static readonly Dictionary<Type, Func<Random, object>> Bases = new()
    {
        [typeof(Animal)] = r => Any(r, new Animal("a"), new Animal("b"), new Dog("c", "collie")),
        [typeof(Plant)] = r => Any(r, new Plant("a"), new Tree("b", 3), new Tree("c", 4), new Moss("d", 5)),
        [typeof(IPriced)] = r => new Priced(r.Next()),
        [typeof(Vehicle)] = r => new Bike(r.Next()),
        [typeof(object)] = r => Any<object>(r, 1, "a", JsonSerializer.SerializeToElement(2), new object()),
        [typeof(Purchase)] = r => new Purchase(1, Any(r, null, new Animal("a"), new Dog("b", "collie")), [new Line("a", r.Next())]),
    };

    private static readonly Type[] Wrappers = [.. ContainersOf<int>([1]).Select(one => one.Type.IsArray ? one.Type : one.Type.GetGenericTypeDefinition())];

    /// <summary>The text of all public members; the elements of sets and dictionaries are sorted.</summary>
    public static string Show(object? value) => value switch
    {
        null => "null",
        string text => $"'{text}'",

        // Both zeros are equal in .NET, so a serializer that leaves out default values leaves out -0 too.
        0.0 => "Double 0",
        DateTime or DateTimeOffset or TimeOnly => ((IFormattable)value).ToString("O", CultureInfo.InvariantCulture),
        Uri uri => $"{uri.IsAbsoluteUri} {uri.OriginalString}",
        JsonElement json => $"json {json.ValueKind} {json}",
        PagedList paged => $"{paged.Total} {Show(paged.ToArray())}",
        IEnumerable elements => ShowElements(elements),
        _ when value.GetType().Name.Contains("Memory`", StringComparison.Ordinal) => Show(value.GetType().GetMethod("ToArray")!.Invoke(value, null)),
        OpaqueId or Vector3 or Quaternion or Matrix3x2 => value.ToString()!,
        _ when !value.GetType().IsGenericType && value.GetType().Namespace!.StartsWith("System", StringComparison.Ordinal) => $"{value.GetType().Name} {value}",
        _ => $"{value.GetType().Name}({string.Join(", ", value.GetType().GetProperties().Select(one => one.GetValue(value))
            .Concat(value.GetType().GetFields().Select(one => one.GetValue(value))).Select(Show))})",
    };

    public Type NextType(int depth)
    {
        if (depth == 0)
            return Any(random, [.. Leaves.Keys, .. Bases.Keys]);
        (Type inner, Type wrapper) = (NextType(depth - 1), Any(random, Wrappers));
        return wrapper.IsArray ? (wrapper.IsSZArray ? inner.MakeArrayType() : inner.MakeArrayType(2))
            : wrapper.MakeGenericType(wrapper.GetGenericArguments().Length == 1 ? [inner] : [typeof(string), inner]);
    }

    /// <returns>Null for a type that only the generated context has.</returns>
    public object? NextValue(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if ((Leaves.GetValueOrDefault(type) ?? Bases.GetValueOrDefault(type)) is { } make)
            return make(random);
        if ((type.GetElementType() ?? type.GenericTypeArguments.LastOrDefault()) is not { } inner)
            return null;
        Array elements = Array.CreateInstance(inner, 1 + random.Next(3));
        for (int at = 0; at < elements.Length; at++)
            elements.SetValue(at > 0 && !inner.IsValueType && random.Next(9) == 0 ? null : NextValue(inner), at);
        MethodInfo containersOf = typeof(RandomShapes).GetMethod(nameof(ContainersOf), BindingFlags.NonPublic | BindingFlags.Static)!;
        var containers = ((Type Type, Func<object> Make)[])containersOf.MakeGenericMethod(inner).Invoke(null, [elements])!;
        return containers.Where(one => one.Type == type).Select(one => one.Make()).FirstOrDefault();
    }

    private static string ShowElements(IEnumerable elements)
    {
        IEnumerable<string> texts = elements.Cast<object?>().Select(Show);
        bool hasOrder = elements is Array || !elements.GetType().Name.Contains("Set", StringComparison.Ordinal) && elements is not IDictionary;
        return $"[{string.Join(", ", hasOrder ? texts : texts.Order(StringComparer.Ordinal))}]";
    }

    private static (Type Type, Func<object> Make)[] ContainersOf<T>(T[] all)
    {
        Dictionary<string, T> named = all.Index().ToDictionary(one => $"Key{all.Length - one.Index}", one => one.Item);
        return
        [
            Of(() => all), Of(() => new[,] { { all[0] } }), Of(all.ToList), Of(all.ToHashSet), Of(() => new Queue<T>(all)), Of(() => new Stack<T>(all)),
            Of(() => new LinkedList<T>(all)), Of(() => new Collection<T>(all)), Of(() => new ObservableCollection<T>(all)), Of(all.AsReadOnly),
            Of(() => new ConcurrentQueue<T>(all)), Of(() => new ConcurrentStack<T>(all)), Of(() => new ConcurrentBag<T>(all)),
            Of(() => ImmutableArray.Create(all)), Of(all.ToImmutableList), Of(all.ToImmutableHashSet), Of(() => ImmutableQueue.Create(all)),
            Of(() => ImmutableStack.Create(all)), Of(() => all.ToFrozenSet()), Of(() => new ArraySegment<T>(all)), Of(() => new Memory<T>(all)),
            Of(() => new ReadOnlyMemory<T>(all)), Of(() => all.Select(one => one)), Of<IList<T>>(() => all), Of<IReadOnlyList<T>>(() => [.. all]),
            Of<ICollection<T>>(all.ToList), Of<IReadOnlyCollection<T>>(() => new Stack<T>(all)), Of<ISet<T>>(all.ToHashSet), Of<IReadOnlySet<T>>(all.ToHashSet),
            Of(() => named), Of(() => new SortedDictionary<string, T>(named)), Of(() => new SortedList<string, T>(named)),
            Of(() => new OrderedDictionary<string, T>(named)), Of(() => new ConcurrentDictionary<string, T>(named)), Of(() => named.ToImmutableDictionary()),
            Of(() => named.ToImmutableSortedDictionary()), Of(() => named.ToFrozenDictionary()), Of<IDictionary<string, T>>(() => named),
            Of<IReadOnlyDictionary<string, T>>(named.AsReadOnly), Of(() => KeyValuePair.Create("a", all[0])), Of(() => ("a", all[0])), Of(() => Tuple.Create("a", all[0])),
            Of(() => new Box<T>(all[0])), Of(() => new Settable<T> { Value = all[0] }), Of(() => new GetOnly<T>(all[0])),
            Of(() => new WithField<T> { Value = all[0] }), Of(() => new Pair<T>(all[0], all[^1])), Of(Guard),
        ];

        Guarded<T> Guard()
        {
            var guarded = new Guarded<T>();
            guarded.Set(all[0]);
            return guarded;
        }

        static (Type, Func<object>) Of<TContainer>(Func<TContainer> make) => (typeof(TContainer), () => make()!);
    }

    private static string TextOf(Random random) => Any(random, "", "plain", "ä€😀<\"\0", "\ufffd", "text", "half \udc00");

    private static T Any<T>(Random random, params T[] choices) => choices[random.Next(choices.Length)];
}
