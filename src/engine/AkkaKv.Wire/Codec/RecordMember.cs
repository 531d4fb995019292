using System.Reflection;
using AkkaKv.Core.Kernel;
using Google.Protobuf.Collections;

namespace AkkaKv.Wire.Codec;

/// <summary>A property of a record and its field in a Protocol Buffers message. Both directions use the same pairs.</summary>
/// <param name="Field">Null for the sender, and for a record whose members are fields of the same message.</param>
internal sealed record RecordMember(PropertyInfo Property, PropertyInfo? Field)
{
    public bool IsSender => Field is null && Property.Name == "From" && Property.PropertyType == typeof(NodeId);

    public bool IsOptional => new NullabilityInfoContext().Create(Property).ReadState == NullabilityState.Nullable;

    /// <summary>The type of the property's value, if it is present.</summary>
    public Type ValueType => Nullable.GetUnderlyingType(Property.PropertyType) ?? Property.PropertyType;

    public static bool IsRepeated(Type field) => field.IsGenericType && field.GetGenericTypeDefinition() == typeof(RepeatedField<>);

    /// <summary>The parameters of the record's constructor in their order, then its other public properties that can be set.</summary>
    /// <exception cref="InvariantException">A member has no field.</exception>
    public static RecordMember[] AllOf(Type record, Type proto)
    {
        ParameterInfo[] parameters = record.GetConstructors().Single().GetParameters();
        IEnumerable<PropertyInfo> settable = record.GetProperties().Where(property => property.GetSetMethod() is { IsStatic: false });
        return [.. parameters.Select(one => record.GetProperty(one.Name!)!).Union(settable).Select(property => Of(property, proto))];
    }

    private static RecordMember Of(PropertyInfo property, Type proto)
    {
        string field = property.PropertyType == typeof(TimeSpan) ? property.Name + "Ticks" : property.Name;
        var member = new RecordMember(property, proto.GetProperty(field));
        bool isRecord = property.PropertyType.GetMethod("Deconstruct") is not null && property.PropertyType != typeof(NodeId);
        Invariant.Require(member.Field is not null || member.IsSender || isRecord, "each member has a field", (proto.Name, property.Name));
        return member;
    }
}
