namespace AkkaKv.Redis.Scripting;

/// <summary>A script's mistake. It becomes an error of Lua, which the script may catch.</summary>
internal sealed class LuaException(string message) : Exception(message);
