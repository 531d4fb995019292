using System.Text.Json.Serialization;

namespace ShopCart;

/// <summary>One click on "add to cart". Its id tells it from other additions of the same product.</summary>
public sealed record Addition(Guid Id, string Product, int Quantity);

/// <summary>A cart whose concurrent versions merge without losing an addition or a removal: an observed-remove set.</summary>
/// <remarks>
/// A union of plain item lists would bring a removed item back, because it cannot tell "removed here" from "added there".
/// So a cart also keeps the ids of removed additions. They end with the cart: a shop starts a new one after each order.
/// </remarks>
public sealed record Cart(IReadOnlyList<Addition> Additions, IReadOnlyList<Guid> Removed)
{
    public static Cart Empty { get; } = new([], []);

    /// <summary>Gives the same cart in any order, and when it is repeated.</summary>
    public static Cart Merge(Cart one, Cart other)
    {
        Guid[] removed = [.. one.Removed.Union(other.Removed)];
        return new Cart([.. one.Additions.Concat(other.Additions).ExceptBy(removed, addition => addition.Id)], removed);
    }

    public Cart Add(Addition addition) => Merge(this, new Cart([addition], []));

    /// <summary>Removes the additions that this version has. One that another device makes at the same time remains.</summary>
    public Cart Remove(string product) =>
        Merge(this, new Cart([], [.. Additions.Where(addition => addition.Product == product).Select(addition => addition.Id)]));

    public IReadOnlyDictionary<string, int> Quantities() => Additions
        .GroupBy(addition => addition.Product)
        .OrderBy(product => product.Key, StringComparer.Ordinal)
        .ToDictionary(product => product.Key, product => product.Sum(addition => addition.Quantity));
}

[JsonSerializable(typeof(Cart))]
internal sealed partial class ShopJson : JsonSerializerContext;
