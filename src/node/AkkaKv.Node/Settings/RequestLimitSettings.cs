namespace AkkaKv.Node.Settings;

/// <summary>The settings that bound keys, values, requests and connections.</summary>
internal static class RequestLimitSettings
{
    public static IReadOnlyList<SettingDefinition> All { get; } =
    [
        new("Limits:KeyBytesMax", "16384", SettingRule.Whole(1, 16_384), "The largest key that can be written."),
        new("Limits:ValueBytesMax", NodeBudget.Auto, SettingRule.WholeOrAuto(1, 128 << 20),
            "The largest value. auto: 16 MiB; less with under 1 GiB of memory, small segments or few bytes in flight."),
        new("Limits:SiblingsWarn", "25", SettingRule.Whole(1, 10_000), "A key with this many concurrent values is logged."),
        new("Limits:SiblingsMax", "100", SettingRule.Whole(1, 10_000),
            "Beyond this number, writes whose context does not reduce the siblings are refused."),
        new("Limits:RequestTimeoutMillis", "2000", SettingRule.Whole(1, 60_000), "The default deadline of a request."),
        new("Limits:RequestsInFlightMax", NodeBudget.Auto, SettingRule.WholeOrAuto(1, 1_000_000),
            "Concurrent requests; beyond it the response is 429. auto: by the memory of the process, at most 1024."),
        new("Limits:RequestBytesInFlightMax", NodeBudget.Auto, SettingRule.WholeOrAuto(1, 1L << 40),
            "Bytes of request bodies in memory; beyond it the response is 429. auto: a sixteenth of the memory, at most 64 MiB."),
        new("Limits:ResponseBytesInFlightMax", NodeBudget.Auto, SettingRule.WholeOrAuto(1, 1L << 40),
            "Bytes of responses in memory; beyond it the response is 429. auto: an eighth of the memory, at most 256 MiB."),
        new("Limits:ConnectionsMax", NodeBudget.Auto, SettingRule.WholeOrAuto(1, 1_000_000),
            "Open client connections; beyond it the one that was silent for longest is closed. auto: by the memory and the limit of open "
                + "files, at most 10000."),
        new("Limits:RequestsPerLoopMax", "131072", SettingRule.Whole(1, 10_000_000),
            "Pending requests of one event loop, including those that only wait for an unresponsive owner; beyond it the response "
                + "is 429."),
        new("Limits:ScriptTimeoutMillis", "5000", SettingRule.Whole(100, 60_000),
            "A Lua script that runs for longer is stopped, and changes nothing. Other clients wait so long for its keys."),
    ];
}
