using System.Linq.Expressions;
using System.Reflection;
using AkkaKv.Core.Kernel;
using Google.Protobuf.Collections;
using static System.Linq.Expressions.Expression;

namespace AkkaKv.Wire.Codec;

/// <summary>Builds the code that converts a record to Protocol Buffers, by the rules of <see cref="ProtoMapper"/>.</summary>
internal static class ProtoWriting
{
    public static Expression Convert(Expression value, Type to)
    {
        if (MappingRules.Conversion(value, to) is { } byHand)
            return byHand;
        if (value.Type == to)
            return value;
        return to.IsPrimitive ? Expression.Convert(value, to) : Message(value, to);
    }

    private static BlockExpression Message(Expression record, Type type)
    {
        ParameterExpression proto = Variable(type);
        (PropertyInfo Field, Expression Statement)[] writes = [.. WritesOf(record, proto)];
        foreach (PropertyInfo field in type.GetProperties().Where(field => field.CanWrite || RecordMember.IsRepeated(field.PropertyType)))
            Invariant.Require(writes.Count(write => write.Field == field) == 1, "each field has one member", (type.Name, field.Name));
        return Block([proto], [Assign(proto, New(type)), .. writes.Select(write => write.Statement), proto]);
    }

    private static IEnumerable<(PropertyInfo Field, Expression Statement)> WritesOf(Expression record, Expression proto) =>
        RecordMember.AllOf(record.Type, proto.Type).Where(member => !member.IsSender).SelectMany(member => member.Field is { } field
            ? [(field, Write(member, Property(record, member.Property), Property(proto, field)))]
            : WritesOf(Property(record, member.Property), proto));

    private static Expression Write(RecordMember member, Expression value, Expression field)
    {
        if (RecordMember.IsRepeated(field.Type))
        {
            Type[] types = [value.Type.GenericTypeArguments[0], field.Type.GenericTypeArguments[0]];
            ParameterExpression item = Parameter(types[0]);
            Delegate convert = Lambda(Convert(item, types[1]), item, MappingRules.Sender).Compile();
            return Call(typeof(ProtoWriting), nameof(AddAll), types, value, field, MappingRules.Sender, Constant(convert));
        }

        if (!member.IsOptional)
            return Assign(field, Convert(value, field.Type));
        Expression isPresent = value.Type.IsValueType ? Property(value, "HasValue") : ReferenceNotEqual(value, Constant(null));
        return IfThen(isPresent, Assign(field, Convert(Expression.Convert(value, member.ValueType), field.Type)));
    }

    private static void AddAll<TItem, TProto>(
        IReadOnlyList<TItem> items, RepeatedField<TProto> field, NodeId sender, Func<TItem, NodeId, TProto> convert)
    {
        field.Capacity = items.Count;
        for (int at = 0; at < items.Count; at++)
            field.Add(convert(items[at], sender));
    }
}
