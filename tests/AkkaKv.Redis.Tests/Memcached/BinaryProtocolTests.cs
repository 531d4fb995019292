using AkkaKv.Redis.Tests.Security;
using AkkaKv.Tests.Shared;

namespace AkkaKv.Redis.Tests.Memcached;

public sealed class BinaryProtocolTests : SecurityTest
{
    private const byte Get = 0x00, Set = 0x01, Add = 0x02, Replace = 0x03, Delete = 0x04, Increment = 0x05, NoOp = 0x0A, ShowVersion = 0x0B;
    private const byte GetKeyQuietly = 0x0D, Append = 0x0E, SetQuietly = 0x11, Touch = 0x1C, GetAndTouch = 0x1D, Mechanisms = 0x20, Login = 0x21;
    private const int NotFound = 1, Exists = 2, TooLarge = 3, Invalid = 4, NotStored = 5, NotANumber = 6, Refused = 0x20, Unknown = 0x81;

    private static readonly byte[] Plain = new byte[8];

    private TestNode Open => field ??= OpenWithoutLogins();

    [Fact]
    public async Task Both_protocols_see_the_same_item()
    {
        Packet stored = (await AskAsync(Open, Packet.Of(Set, "a", "value", [0, 0, 1, 2, 0, 0, 0, 0], opaque: 7))).Single();

        (stored.Opcode, stored.Status, stored.Opaque).ShouldBe((Set, 0, 7u));
        (await Open.AskAsync("gets a;append a 0 0 1;s", isMemcached: true)).ShouldBe($"VALUE a 258 5 {stored.Cas} value END STORED");
        Packet read = (await AskAsync(Open, Packet.Of(Get, "a"))).Single();
        (read.Value, read.Key, Convert.ToHexString(read.Extras)).ShouldBe(("values", "", "00000102"));
    }

    [Fact]
    public async Task A_key_may_have_any_bytes_and_quiet_commands_hide_their_usual_result()
    {
        const string key = "a 1 2\r\n\0\u00ff";

        Packet[] responses = await AskAsync(
            Open, Packet.Of(SetQuietly, key, "\r\n", Plain), Packet.Of(GetKeyQuietly, "b"), Packet.Of(GetKeyQuietly, key), Packet.Of(NoOp));

        responses.Select(one => (one.Opcode, one.Key, one.Value)).ShouldBe([(GetKeyQuietly, key, "\r\n"), (NoOp, "", "")]);
    }

    [Fact]
    public async Task A_version_is_a_condition_of_every_write()
    {
        ulong version = (await AskAsync(Open, Packet.Of(Set, "a", "1", Plain))).Single().Cas;

        (await StatusesAsync(
            Open, Packet.Of(Set, "a", "2", Plain, version + 1), Packet.Of(Append, "a", "2", cas: version + 1),
            Packet.Of(Delete, "a", cas: version + 1), Packet.Of(Increment, "a", "", new byte[20], version + 1),
            Packet.Of(Set, "b", "2", Plain, version), Packet.Of(Replace, "a", "2", Plain, version), Packet.Of(Set, "a", "3", Plain, version)))
            .ShouldBe([Exists, Exists, Exists, Exists, NotFound, 0, Exists]);
    }

    [Fact]
    public async Task An_increment_creates_its_item_unless_its_expiry_forbids_that()
    {
        byte[] creating = Convert.FromHexString("0000000000000002" + "0000000000000040" + "00000000");

        Packet[] responses = await AskAsync(
            Open, Packet.Of(Increment, "n", "", [.. creating[..16], 0xFF, 0xFF, 0xFF, 0xFF]), Packet.Of(Increment, "n", "", creating),
            Packet.Of(Increment, "n", "", creating));

        responses.Select(one => (one.Status, one.Value.TrimStart('\0'))).ShouldBe([(NotFound, "Not found"), (0, "@"), (0, "B")]);
    }

    [Fact]
    public async Task A_touch_sets_the_expiry()
    {
        // A Unix time in 2001.
        byte[] past = [0x3B, 0x9A, 0xCA, 0x00];

        (await StatusesAsync(
            Open, Packet.Of(Set, "a", "1", Plain), Packet.Of(GetAndTouch, "a", "", [0xFF, 0xFF, 0xFF, 0xFF]), Packet.Of(Get, "a"),
            Packet.Of(Touch, "a", "", past), Packet.Of(Get, "a"), Packet.Of(Touch, "a", "", past)))
            .ShouldBe([0, 0, 0, 0, NotFound, NotFound]);
    }

    [Fact]
    public async Task A_touch_shows_the_version_and_the_flags_to_a_user_that_may_read()
    {
        await Users.SetUserAsync("shop", "write@memcached/a");

        Packet[] responses = await AskAsync(
            Node, LoginAs("admin"), Packet.Of(Set, "a", "value", [0, 0, 1, 2, 0, 0, 0, 0]), Packet.Of(Touch, "a", "", new byte[4]),
            LoginAs("shop"), Packet.Of(Touch, "a", "", new byte[4]));

        new[] { responses[2], responses[4] }.Select(one => (one.Status, one.Cas, Convert.ToHexString(one.Extras), one.Value))
            .ShouldBe([(0, responses[1].Cas, "00000102", ""), (0, 0UL, "00000000", "")]);
    }

    [Fact]
    public async Task The_version_needs_no_login() =>
        (await AskAsync(Node, Packet.Of(ShowVersion))).Select(one => (one.Status, one.Value)).ShouldBe([(0, "1.6.27")]);

    [Fact]
    public async Task Each_refusal_has_its_status_and_keeps_the_connection() => (await StatusesAsync(
        Open, Packet.Of(Set, "a", "x", Plain), Packet.Of(Add, "a", "x", Plain), Packet.Of(Replace, "b", "x", Plain), Packet.Of(Append, "b", "x"),
        Packet.Of(Increment, "a", "", new byte[20]), Packet.Of(Set, "a", new string('x', (1 << 20) + 1), Plain),
        Packet.Of(Set, "a", new string('x', 9 << 20), Plain), Packet.Of(Set, "a", "x"), Packet.Of(Get), Packet.Of(Get, new string('k', 251)),
        Packet.Of(Get, "a", "x"), Packet.Of(0x7F, "a", "x", Plain), Packet.Of(Mechanisms), Packet.Of(Get, "a")))
        .ShouldBe([0, Exists, NotFound, NotStored, NotANumber, TooLarge, TooLarge, Invalid, Invalid, Invalid, Invalid, Unknown, Unknown, 0]);

    [Fact]
    public async Task A_malformed_header_ends_the_connection() =>
        (await StatusesAsync(Open, Packet.Of(NoOp), "flush_all\r\n".PadRight(24), Packet.Of(NoOp))).ShouldBe([0, Invalid]);

    [Fact]
    public async Task No_response_follows_a_failed_quiet_retrieval() => (await StatusesAsync(
        Node, LoginAs("shop"), Packet.Of(GetKeyQuietly, "b"), Packet.Of(Get, "a"), Packet.Of(NoOp))).ShouldBe([0, Refused]);

    [Fact]
    public async Task A_user_logs_in_by_SASL_and_has_only_its_permissions()
    {
        Packet[] responses = await AskAsync(
            Node, Packet.Of(Get, "a"), Packet.Of(Mechanisms), LoginAs("shop"), Packet.Of(Get, "a"), Packet.Of(Get, "b"),
            Packet.Of(Set, "a", "x", Plain), LoginAs("admin"), Packet.Of(Set, "a", "x", Plain));

        responses.Select(one => one.Status).ShouldBe([Refused, 0, 0, NotFound, Refused, Refused, 0, 0]);
        responses[1].Value.ShouldBe("PLAIN");
    }

    [Theory]
    [InlineData("PLAIN", "\0admin\0wrong")]
    [InlineData("PLAIN", $"admin\0shop\0{TestAccess.Password}")]
    [InlineData("PLAIN", $"admin {TestAccess.Password}")]
    [InlineData("CRAM-MD5", $"\0admin\0{TestAccess.Password}")]
    public async Task After_a_failed_login_no_opcode_reaches_the_store(string mechanism, string credentials)
    {
        (await StatusesAsync(Node, Packet.Of(Login, mechanism, credentials))).ShouldBe([Refused]);
        Store.Calls.Clear();
        foreach (int extras in new[] { 0, 4, 8, 20 })
        {
            for (byte opcode = 0; opcode < 0x30; opcode++)
                await AskAsync(Node, Packet.Of(opcode, "a", extras == 8 ? $"admin {TestAccess.Password}" : "", new byte[extras]), Packet.Of(Get, "a"));
        }

        Store.Calls.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_large_request_before_a_login_ends_the_connection() =>
        (await StatusesAsync(Node, Packet.Of(Login, "PLAIN", new string('x', 5000)), LoginAs("admin"))).ShouldBe([Refused]);

    private static string LoginAs(string user) => Packet.Of(Login, "PLAIN", $"\0{user}\0{TestAccess.Password}");

    private static async Task<int[]> StatusesAsync(TestNode node, params string[] requests) =>
        Array.ConvertAll(await AskAsync(node, requests), one => one.Status);

    private static async Task<Packet[]> AskAsync(TestNode node, params string[] requests)
    {
        await using TestConnection connection = node.Connect(isMemcached: true);
        return Packet.AllOf(await connection.FinishRawAsync(string.Concat(requests)));
    }
}
