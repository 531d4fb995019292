using System.Linq.Expressions;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Wire.Codec;

/// <summary>
/// Converts between the protocol's records and the messages of <c>messages.proto</c>. A method with <see cref="ConvertsAttribute"/> comes
/// first. Without one, each public member of the record pairs with the field of the same name, and internal members stay on their node.
/// </summary>
/// <remarks>
/// <list type="bullet">
/// <item>A number must fit its member, and the value of an enum must be known. <see cref="ChecksAttribute"/> adds further rules.</item>
/// <item>A null member is a field that is not set, or an empty text. Any other member that is a message must be set.</item>
/// <item>The field of a <see cref="TimeSpan"/> has the suffix <c>_ticks</c>.</item>
/// <item>A node in a member <c>From</c> does not travel: it is the sender, which the connection knows.</item>
/// <item>A member that is a record and has no field contributes its own members.</item>
/// </list>
/// A mapping is compiled at its first use, and then allocates only its result.
/// </remarks>
internal static class ProtoMapper
{
    public static TProto ToProto<TRecord, TProto>(TRecord record, NodeId sender) => Compiled<TRecord, TProto>.ToProto(record, sender);

    public static TRecord FromProto<TProto, TRecord>(TProto proto, NodeId sender) => Compiled<TRecord, TProto>.FromProto(proto, sender);

    /// <summary>Compiles the code that sets the envelope's body.</summary>
    public static Action<V1.Envelope, TBody, NodeId> WriterOf<TBody>(string field)
    {
        (ParameterExpression envelope, ParameterExpression body) = (Parameter<V1.Envelope>(), Parameter<TBody>());
        MemberExpression target = Expression.Property(envelope, field);
        Expression write = Expression.Assign(target, ProtoWriting.Convert(body, target.Type));
        return Expression.Lambda<Action<V1.Envelope, TBody, NodeId>>(write, envelope, body, MappingRules.Sender).Compile();
    }

    /// <summary>Compiles the code that reads the envelope's body.</summary>
    public static Func<V1.Envelope, NodeId, TBody> ReaderOf<TBody>(string field) =>
        Compile<V1.Envelope, TBody>(envelope => ProtoReading.Convert(Expression.Property(envelope, field), typeof(TBody), field));

    private static Func<TFrom, NodeId, TTo> Compile<TFrom, TTo>(Func<Expression, Expression> convert)
    {
        ParameterExpression from = Parameter<TFrom>();
        return Expression.Lambda<Func<TFrom, NodeId, TTo>>(convert(from), from, MappingRules.Sender).Compile();
    }

    private static ParameterExpression Parameter<T>() => Expression.Parameter(typeof(T));

    private static class Compiled<TRecord, TProto>
    {
        public static readonly Func<TRecord, NodeId, TProto> ToProto =
            Compile<TRecord, TProto>(record => ProtoWriting.Convert(record, typeof(TProto)));

        public static readonly Func<TProto, NodeId, TRecord> FromProto =
            Compile<TProto, TRecord>(proto => ProtoReading.Convert(proto, typeof(TRecord), typeof(TProto).Name));
    }
}
