namespace AkkaKv.Redis.Memcached;

/// <summary>An opcode of the binary protocol.</summary>
/// <param name="Name">The text command with the same effect and permissions.</param>
/// <param name="ExtrasBytes">The size of its fixed arguments.</param>
internal sealed record BinaryCommand(string Name, int ExtrasBytes = 0)
{
    public const string ListMechanisms = "sasl_list_mechs";
    public const string Login = "login";

    private static readonly BinaryCommand Get = new("gets"), Set = new("set", 8), Add = new("add", 8), Replace = new("replace", 8),
        Delete = new("delete"), Increment = new("incr", 20), Decrement = new("decr", 20), Quit = new("quit"), Flush = new("flush_all", 4),
        Append = new("append"), Prepend = new("prepend"), GetAndTouch = new("gats", 4);

    private static readonly Dictionary<int, BinaryCommand> ByOpcode = new()
    {
        [0x00] = Get,
        [0x01] = Set,
        [0x02] = Add,
        [0x03] = Replace,
        [0x04] = Delete,
        [0x05] = Increment,
        [0x06] = Decrement,
        [0x07] = Quit,
        [0x08] = Flush,
        [0x09] = Get.Quietly(),
        [0x0A] = new("mn"),
        [0x0B] = new("version"),
        [0x0C] = Get.WithKey(),
        [0x0D] = Get.WithKey().Quietly(),
        [0x0E] = Append,
        [0x0F] = Prepend,
        [0x10] = new("stats"),
        [0x11] = Set.Quietly(),
        [0x12] = Add.Quietly(),
        [0x13] = Replace.Quietly(),
        [0x14] = Delete.Quietly(),
        [0x15] = Increment.Quietly(),
        [0x16] = Decrement.Quietly(),
        [0x17] = Quit.Quietly(),
        [0x18] = Flush.Quietly(),
        [0x19] = Append.Quietly(),
        [0x1A] = Prepend.Quietly(),
        [0x1B] = new("verbosity", 4),
        [0x1C] = new("touch", 4),
        [0x1D] = GetAndTouch,
        [0x1E] = GetAndTouch.Quietly(),
        [0x20] = new(ListMechanisms),
        [0x21] = new(Login),
        [0x23] = GetAndTouch.WithKey(),
        [0x24] = GetAndTouch.WithKey().Quietly(),
    };

    public static BinaryCommand Unknown { get; } = new("unknown");

    /// <summary>A retrieval has no response for a miss, and any other command none for a success.</summary>
    public bool IsQuiet { get; private init; }

    public bool ReturnsKey { get; private init; }

    public bool IsRetrieval => Name is "gets" or "gats";

    public bool TakesValue => Name is "set" or "add" or "replace" or "append" or "prepend" or Login;

    public static BinaryCommand Of(byte opcode) => ByOpcode.GetValueOrDefault(opcode, Unknown);

    private BinaryCommand Quietly() => this with { IsQuiet = true };

    private BinaryCommand WithKey() => this with { ReturnsKey = true };
}
