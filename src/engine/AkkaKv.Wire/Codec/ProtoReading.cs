using System.Linq.Expressions;
using System.Reflection;
using AkkaKv.Core.Kernel;
using Google.Protobuf;
using Google.Protobuf.Collections;
using static System.Linq.Expressions.Expression;

namespace AkkaKv.Wire.Codec;

/// <summary>Builds the code that checks a peer's message and converts it to a record, by the rules of <see cref="ProtoMapper"/>.</summary>
internal static class ProtoReading
{
    /// <param name="name">The field, for the text of an error.</param>
    public static Expression Convert(Expression value, Type to, string name)
    {
        if (MappingRules.Conversion(value, to) is { } byHand)
            return IsMessage(value.Type) && !TakesNull(byHand.Method) ? Block(RequireSet(value, name), byHand) : byHand;
        if (value.Type == to)
            return value;
        if (RecordMember.IsRepeated(value.Type))
            return List(value, to.GenericTypeArguments[0], name);
        if (value.Type.IsPrimitive)
            return Number(value, to, name);
        return Block(RequireSet(value, name), MappingRules.Check(value), Record(value, to));
    }

    private static BlockExpression Record(Expression proto, Type type)
    {
        RecordMember[] members = RecordMember.AllOf(type, proto.Type);
        ConstructorInfo constructor = type.GetConstructors().Single();
        int parameters = constructor.GetParameters().Length;
        Expression made = MemberInit(
            New(constructor, members[..parameters].Select(member => Read(member, proto))),
            members[parameters..].Select(member => Bind(member.Property, Read(member, proto))));
        ParameterExpression record = Variable(type);
        return Block([record], Assign(record, made), MappingRules.Check(record), record);
    }

    private static Expression Read(RecordMember member, Expression proto)
    {
        Type type = member.Property.PropertyType;
        if (member.Field is not { Name: var name })
            return member.IsSender ? MappingRules.Sender : Record(proto, type);
        Expression field = Property(proto, name);
        Expression value = Block(MappingRules.Check(field, name), Convert(field, member.ValueType, $"{proto.Type.Name}.{name}"));
        return member.IsOptional ? Condition(IsSet(proto, field, name), Expression.Convert(value, type), Default(type)) : value;
    }

    private static Expression IsSet(Expression proto, Expression field, string name)
    {
        if (proto.Type.GetProperty("Has" + name) is { } presence)
            return Property(proto, presence);
        return IsMessage(field.Type) ? ReferenceNotEqual(field, Constant(null)) : GreaterThan(Property(field, "Length"), Constant(0));
    }

    private static MethodCallExpression List(Expression field, Type itemType, string name)
    {
        ParameterExpression item = Parameter(field.Type.GenericTypeArguments[0]);
        Delegate convert = Lambda(Convert(item, itemType, name), item, MappingRules.Sender).Compile();
        return Call(typeof(ProtoReading), nameof(ArrayOf), [item.Type, itemType], field, MappingRules.Sender, Constant(convert));
    }

    private static UnaryExpression Number(Expression value, Type to, string name)
    {
        ulong max = to.IsEnum ? LastOf(to) : System.Convert.ToUInt64(to.GetField(nameof(int.MaxValue))!.GetValue(obj: null));
        Expression[] arguments = [Expression.Convert(value, typeof(ulong)), Constant(max), Constant($"{name} is 0 to {max}")];
        return Expression.Convert(Call(typeof(ProtoReading), nameof(AtMost), [], arguments), to);
    }

    private static ulong LastOf(Type kinds)
    {
        ulong[] values = [.. Enum.GetValuesAsUnderlyingType(kinds).Cast<object>().Select(System.Convert.ToUInt64).Distinct()];
        Invariant.Require(values[^1] == (ulong)values.Length - 1, "an enum counts from 0 or has a conversion", kinds.Name);
        return values[^1];
    }

    private static bool IsMessage(Type type) => type.IsAssignableTo(typeof(IMessage));

    private static bool TakesNull(MethodInfo conversion) =>
        new NullabilityInfoContext().Create(conversion.GetParameters()[0]).WriteState == NullabilityState.Nullable;

    private static MethodCallExpression RequireSet(Expression message, string name)
    {
        Expression[] arguments = [ReferenceNotEqual(message, Constant(null)), Constant($"{name} is set"), Constant("none")];
        return Call(typeof(Fields), nameof(Fields.Require), [typeof(string)], arguments);
    }

    private static ulong AtMost(ulong number, ulong max, string rule)
    {
        Fields.Require(number <= max, rule, number);
        return number;
    }

    private static TItem[] ArrayOf<TProto, TItem>(RepeatedField<TProto> field, NodeId sender, Func<TProto, NodeId, TItem> convert)
    {
        TItem[] items = field.Count == 0 ? [] : new TItem[field.Count];
        for (int at = 0; at < items.Length; at++)
            items[at] = convert(field[at], sender);
        return items;
    }
}
