namespace AkkaKv.Redis.Scripting;

/// <summary>The host functions of one interpreter. The Lua files of this folder make the libraries of scripts from them.</summary>
internal sealed class LuaLibraries(LuaLimits limits, LuaCommands commands) : IDisposable
{
    private readonly LuaBuffer<byte> _bytes = new(limits);
    private readonly List<LuaHostFunction> _functions = [];

    public LuaKeys Keys { get; } = new(limits);

    public void AddTo(LuaStack stack, int table)
    {
        // These cost about as much as an instruction, so the hook's checks suffice.
        Add("text", LuaNumbers.ToText);
        Add("to_number", LuaNumbers.ToNumber);
        Add("choose_resp", commands.ChooseResp);
        Add("limit", LuaHook.InstallInCoroutine);

        AddChecked("require_limits", static _ => 0);
        AddChecked("call", lua => commands.Call(lua, limits.Run!.Call, raises: true));
        AddChecked("call_unread", lua => commands.Call(lua, limits.Run!.CallUnread, raises: true));
        AddChecked("try_call", lua => commands.Call(lua, limits.Run!.Call, raises: false));
        AddChecked("allows", commands.Allows);
        AddChecked("sha1", Hash);
        AddChecked("is_sequence", Keys.IsSequence);
        AddChecked("successor", Keys.Successor);

        AddRepeatable("search", Search);
        AddRepeatable("translate", Translate);
        AddRepeatable("sorted_keys", Keys.List);
        AddRepeatable("encode_json", lua => new LuaJsonEncoder(lua, limits, Keys, _bytes).Encode());
        AddRepeatable("decode_json", lua => new LuaJsonDecoder(lua, limits, _bytes).Decode());
        AddRepeatable("encode_message_pack", lua => new LuaMessagePackEncoder(lua, limits, Keys, _bytes).Encode());
        AddRepeatable("decode_message_pack", lua => new LuaMessagePackDecoder(lua, limits).Decode());

        void AddChecked(string name, Func<LuaStack, int> body) => Add(name, lua => Run(lua, body, isRepeatable: false));

        void AddRepeatable(string name, Func<LuaStack, int> body) => Add(name, lua => Run(lua, body, isRepeatable: true));

        void Add(string name, Func<LuaStack, int> body)
        {
            _functions.Add(new LuaHostFunction(limits, body));
            stack.PushString(name);
            _functions[^1].Push(stack);
            stack.RawSet(table);
        }
    }

    public void Dispose()
    {
        _functions.ForEach(static function => function.Dispose());
        _bytes.Dispose();
        Keys.Dispose();
    }

    private static int Hash(LuaStack lua)
    {
        lua.PushString(Script.ShaOf(lua.BytesAt(1)));
        return 1;
    }

    // Like load, it returns nil and a message for a fault.
    private int Translate(LuaStack lua)
    {
        if (lua.BytesAt(1).Length > LuaTranslator.QuickBytesMax)
            limits.RequireThread();
        try
        {
            lua.PushBytes(LuaTranslator.Translate(lua.BytesAt(1)));
            return 1;
        }
        catch (LuaException error)
        {
            lua.PushNil();
            lua.PushString(error.Message);
            return 2;
        }
    }

    private int Run(LuaStack lua, Func<LuaStack, int> body, bool isRepeatable)
    {
        limits.IsRepeatable = isRepeatable;
        try
        {
            return limits.MayContinue(lua) ? body(lua) : 0;
        }
        catch (OperationCanceledException) when (isRepeatable)
        {
            lua.SetTop(0);
            lua.PushAgain();
            return 1;
        }
        finally
        {
            limits.IsRepeatable = false;
            _bytes.Clear();
            Keys.Clear();
        }
    }

    // The arguments are the subject, the pattern, the position from 1, and whether the pattern is plain text.
    private int Search(LuaStack lua)
    {
        ReadOnlySpan<byte> subject = lua.BytesAt(1);
        var pattern = new LuaPattern(subject, lua.BytesAt(2), lua, limits);
        if (pattern.Search((int)Math.Clamp(lua.ToNumber(3) - 1, 0, subject.Length), isPlain: lua.ToBoolean(4)) is not var (start, end))
            return 0;
        if (!lua.CheckStack(2 + pattern.Captures.Count))
            throw new LuaException("stack overflow");
        lua.PushInteger(start + 1);
        lua.PushInteger(end);
        foreach ((int from, int length) in pattern.Captures)
        {
            if (length == LuaPattern.Position)
                lua.PushInteger(from + 1);
            else
                lua.PushBytes(subject.Slice(from, length >= 0 ? length : throw new LuaException("unfinished capture")));
            limits.Step(lua);
        }

        return 2 + pattern.Captures.Count;
    }
}
