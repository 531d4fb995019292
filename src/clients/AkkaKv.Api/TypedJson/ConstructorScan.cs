using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Metadata;
using ClrMember = System.Reflection.MemberInfo;

namespace AkkaKv.Api.TypedJson;

/// <summary>Finds the constructors that only store their parameters, as that of a positional record does.</summary>
/// <remarks>Metadata does not show whether a constructor trims, clamps or checks a value, so this follows its IL.</remarks>
internal sealed class ConstructorScan(int parameters)
{
    // A value on the stack is the position of a parameter, or one of these.
    private const int This = -1;
    private const int Other = -2;

    private readonly ClrMember?[] _stored = new ClrMember?[parameters];

    /// <returns>For each parameter the field or property that takes it; null if the constructor does more than that.</returns>
    public static ClrMember?[]? MembersOf(ConstructorInfo constructor)
    {
        var scan = new ConstructorScan(constructor.GetParameters().Length);
        return scan.Follow(constructor, [This, .. Enumerable.Range(0, scan._stored.Length)]) ? scan._stored : null;
    }

    private static byte[]? CodeOf(MethodBase method)
    {
        try
        {
            return method.GetMethodBody()?.GetILAsByteArray();
        }
        catch (NotSupportedException)
        {
            return null; // The program was compiled ahead of time.
        }
    }

    private bool Follow(MethodBase method, int[] arguments)
    {
        var stack = new Stack<int>();
        byte[] code = CodeOf(method) ?? [];
        for (int at = 0; at < code.Length;)
        {
            var operation = (ILOpCode)code[at++];
            switch (operation)
            {
                case ILOpCode.Ret: return true;
                case ILOpCode.Nop: break;
                case >= ILOpCode.Ldarg_0 and <= ILOpCode.Ldarg_3: stack.Push(arguments[operation - ILOpCode.Ldarg_0]); break;
                case ILOpCode.Ldarg_s: stack.Push(arguments[code[at++]]); break;
                case >= ILOpCode.Ldnull and <= ILOpCode.Ldc_i4_8: stack.Push(Other); break;
                case ILOpCode.Ldc_i4_s: stack.Push(Other); at++; break;
                case ILOpCode.Ldc_i4 or ILOpCode.Ldstr or ILOpCode.Ldsfld: stack.Push(Other); at += sizeof(int); break;
                case ILOpCode.Stfld or ILOpCode.Call or ILOpCode.Newobj:
                    int token = BinaryPrimitives.ReadInt32LittleEndian(code.AsSpan(at));
                    if (!Use(method.Module.ResolveMember(token, method.DeclaringType!.GenericTypeArguments, null), operation, stack))
                        return false;
                    at += sizeof(int);
                    break;
                default: return false;
            }
        }

        return false;
    }

    private bool Use(ClrMember? target, ILOpCode operation, Stack<int> stack)
    {
        if (target is FieldInfo field)
            return Store(TypeFacts.MemberOf(field), value: stack.Pop(), owner: stack.Pop());
        if (target is not MethodBase called)
            return false;

        // The initial value of another member, such as an empty list. It cannot see the object or a parameter.
        if (operation == ILOpCode.Newobj || called.IsStatic)
        {
            stack.Push(Other);
            return called.GetParameters() is [];
        }

        // The constructor of a base type, or a setter.
        int[] arguments = new int[1 + called.GetParameters().Length];
        for (int at = arguments.Length - 1; at >= 0; at--)
            arguments[at] = stack.Pop();
        return called.DeclaringType == typeof(object) || ((called.IsConstructor || TypeFacts.IsGenerated(called))
            && arguments[0] == This && Follow(called, arguments));
    }

    private bool Store(ClrMember member, int value, int owner)
    {
        if (owner != This || _stored.Any(earlier => earlier?.HasSameMetadataDefinitionAs(member) is true))
            return false;
        if (value >= 0)
            _stored[value] = member;
        return true;
    }
}
