using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using KeraLua;

namespace AkkaKv.Redis.Scripting;

/// <summary>The host functions that take a command of Redis as their arguments.</summary>
internal sealed class LuaCommands(LuaLimits limits, int requestBytesMax)
{
    private ValueTask<Reply>? _pending;
    private Reply? _completed;

    /// <summary>The version that the script has chosen for the replies of its commands.</summary>
    public RespVersion Resp { get; private set; }

    public bool HasPending => _pending is not null;

    /// <summary>The command for which the run was suspended, if any. Pass its reply to <see cref="Complete"/>.</summary>
    public ValueTask<Reply>? TakePending()
    {
        (ValueTask<Reply>? pending, _pending) = (_pending, null);
        return pending;
    }

    public void Complete(Reply reply) => _completed = reply;

    /// <summary>A script that overflows its stack on the way to the host may catch that error and continue.</summary>
    public void RequireNoPending()
    {
        if (HasPending)
            throw RedisException.TooMuchWork("the script has overflowed its stack during a command. Nothing was changed.");
    }

    public void Reset() => (_pending, _completed, Resp) = (null, default(Reply?), default);

    /// <summary>redis.call, or redis.pcall, which returns an error.</summary>
    public int Call(LuaStack lua, Func<Request, RespVersion, ValueTask<Reply>> run, bool raises)
    {
        RequireNoPending();
        ValueTask<Reply> call = _completed is { } completed ? new(completed)
            : RequestOf(lua) is { } request ? run(request, Resp)
            : new(Malformed(lua));
        _completed = default(Reply?);
        if (!call.IsCompleted)
        {
            _pending = call;
            lua.PushAgain();
            return 1;
        }

        Reply reply = call.Result;
        new LuaReplyReader(lua, reply.Bytes.Span, limits).Push();
        return raises && reply.IsError ? LuaHostFunction.Raises : 1;
    }

    /// <summary>redis.acl_check_cmd.</summary>
    public int Allows(LuaStack lua)
    {
        Request? request = RequestOf(lua);
        if (request is not null && limits.Run!.Allows(request) is { } isAllowed)
        {
            lua.PushBoolean(isAllowed);
            return 1;
        }

        Reply error = request is null ? Malformed(lua) : Reply.Error("ERR Invalid command passed to redis.acl_check_cmd()");
        new LuaReplyReader(lua, error.Bytes.Span, limits).Push();
        return LuaHostFunction.Raises;
    }

    /// <summary>Its argument is true for RESP3.</summary>
    public int ChooseResp(LuaStack lua)
    {
        Resp = new RespVersion(lua.ToBoolean(1));
        return 0;
    }

    private static Reply Malformed(LuaStack lua) => Reply.Error(lua.GetTop() == 0
        ? "ERR Please specify at least one argument for this redis lib call"
        : "ERR Lua redis lib command arguments must be strings or integers");

    private Request? RequestOf(LuaStack lua)
    {
        var parts = new byte[lua.GetTop()][];
        Span<byte> digits = stackalloc byte[LuaNumbers.TextBytesMax];
        long bytes = 0;
        for (int at = 0; at < parts.Length; at++)
        {
            LuaType type = lua.Type(at + 1);
            if (type is not (LuaType.String or LuaType.Number))
                return null;
            ReadOnlySpan<byte> part = type == LuaType.String ? lua.BytesAt(at + 1) : LuaReplyWriter.TextOf(lua.ToNumber(at + 1), digits);
            if ((bytes += part.Length + Request.PartOverheadBytes) > requestBytesMax)
                throw RedisException.TooMuchWork($"a command had more than {requestBytesMax} bytes. Nothing was changed.");
            parts[at] = part.ToArray();
        }

        return parts.Length == 0 ? null : KeyCommand.Find(parts[0]) is { } known ? new(parts) { Name = known.Name } : new(parts);
    }
}
