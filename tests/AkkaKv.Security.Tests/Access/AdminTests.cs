using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Security.Access;
using AkkaKv.Tests.Shared;
using static AkkaKv.Security.Tests.Access.AccessTest;
using static AkkaKv.Tests.Shared.TestAccess;

namespace AkkaKv.Security.Tests.Access;

public sealed class AdminTests
{
    private static readonly KvError NoMajority = new(KvErrorCode.QuorumNotReached, "No majority.");

    [Fact]
    public async Task A_one_time_token_permits_nothing_but_one_exchange()
    {
        using TestAccess test = await StartAsync();
        test.Store.Content = new StepResult(0);
        AccessControl[] nodes = [NodeOf(test), NodeOf(test), NodeOf(test)];
        ILogin[] logins = await Task.WhenAll(nodes.Select(async node =>
            await LoginAsync(node, null, (await node.Admin.SetUpAsync(null, isReset: false)).Value.Secret!)));
        logins.ShouldAllBe(login => login.Principal!.Grants.Count == 0);

        var exchanges = await Task.WhenAll(nodes.Zip(logins, (node, login) => node.Admin.ExchangeAsync(login, Source)));
        string token = exchanges.Single(result => result.IsSuccess).Value.Secret!;
        (await LoginAsync(nodes[0], null, token)).Principal!.Has(Grant.All.Permissions).ShouldBeTrue();
        (await nodes[1].Admin.SetUpAsync(null, isReset: false)).Value.Secret.ShouldBeNull();
        (await nodes[1].Admin.SetUpAsync(null, isReset: true)).Value.Secret.ShouldNotBeNull();

        // The first password keeps that login, and the second one ends it.
        ILogin first = await LoginAsync(nodes[0], null, token);
        for (int passwords = 0; passwords < 2; passwords++)
            (await nodes[0].Admin.ChangeAsync(first, new(AccessAction.SetUser, "admin") { Password = Password }, Source)).Error.ShouldBeNull();
        first.Principal.ShouldBeNull();
    }

    [Fact]
    public async Task Concurrent_changes_through_several_nodes_are_all_kept()
    {
        using TestAccess test = await StartAsync();
        await Task.WhenAll(Enumerable.Range(0, 12).Select(async number =>
        {
            AccessControl node = await LoadedNodeOfAsync(test);
            (await node.Admin.ChangeAsync(await LoginAsync(node, "admin"), new(AccessAction.SetUser, $"u{number}"), Source)).Error.ShouldBeNull();
        }));
        await test.Access.RefreshAsync();
        test.Access.Known.Users.Count.ShouldBe(13);
    }

    [Fact]
    public async Task A_node_that_is_behind_accepts_a_new_user_and_refuses_a_demoted_administrator()
    {
        using TestAccess test = await StartAsync();
        AccessControl behind = await LoadedNodeOfAsync(test);
        await test.SetUserAsync("eve", "users");
        ILogin eve = await LoginAsync(behind, "eve");
        await test.SetUserAsync("eve", "read");
        eve.Principal!.Has(Permissions.Users).ShouldBeTrue();
        (await behind.Admin.ChangeAsync(eve, new(AccessAction.CreateToken, "admin"), Source)).Error!.Code.ShouldBe(KvErrorCode.Forbidden);
    }

    [Fact]
    public async Task A_node_without_a_majority_uses_its_file_and_accepts_nothing_without_one()
    {
        using TestAccess test = await WithAnnAsync();
        (await LoadedNodeOfAsync(test)).SaveCopy().ShouldBeNull();
        test.Store.Error = NoMajority;
        (await LoginAsync(NodeOf(test), "ann")).Principal.ShouldNotBeNull();

        await File.WriteAllTextAsync(test.PathOf("access.json"), "{}");
        (await NodeOf(test).LoginAsync("ann", Password, Source, default)).Error!.Code.ShouldBe(KvErrorCode.NotReady);
    }

    [Theory]
    [InlineData(15, true)]
    [InlineData(16, false)]
    public async Task A_file_of_users_that_is_larger_than_any_value_counts_as_damaged(int paddingMebibytes, bool isUsed)
    {
        using TestAccess test = await WithAnnAsync();
        (await LoadedNodeOfAsync(test)).SaveCopy().ShouldBeNull();
        test.Store.Error = NoMajority;
        await File.AppendAllTextAsync(test.PathOf("access.json"), new string(' ', paddingMebibytes << 20));
        KvResult<ILogin> login = await NodeOf(test).LoginAsync("ann", Password, Source, default);
        (login.Error?.Code).ShouldBe(isUsed ? null : KvErrorCode.NotReady);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Lost_disks_do_not_bring_back_a_removed_user(bool isKeyLost)
    {
        using TestAccess test = await WithAnnAsync();
        StepResult older = test.Store.Content;
        await test.ChangeAsync(new(AccessAction.RemoveUser, "ann"));
        test.Store.Content = isKeyLost ? new StepResult(0) : older;
        await test.Access.RefreshAsync();
        (await LoadedNodeOfAsync(test)).Known.Users.Select(user => user.Name).ShouldBe(["admin"]);
    }

    [Fact]
    public async Task A_first_start_on_empty_disks_does_not_replace_the_users()
    {
        using TestAccess test = await WithAnnAsync();
        test.Store.Content = new StepResult(0);
        test.Clock.Advance(TimeSpan.FromMinutes(1));
        AccessControl empty = NodeOf(test);
        ILogin oneTime = await LoginAsync(empty, null, (await empty.Admin.SetUpAsync(null, isReset: false)).Value.Secret!);
        await test.Access.RefreshAsync();
        await LoginAsync(empty, "ann");
        oneTime.Principal.ShouldBeNull();
    }

    [Fact]
    public async Task The_users_outlast_a_new_founding_that_has_lost_their_key()
    {
        using TestAccess test = await WithAnnAsync();
        AccessControl before = EmptyNodeOf("01aaaa1234567890");
        (await before.Admin.SetUpAsync(null, isReset: false)).Value.Secret.ShouldNotBeNull();
        before.SaveCopy();
        AccessControl after = EmptyNodeOf("02bbbb1234567890");
        await after.RefreshAsync();
        after.Known.Users.Select(user => user.Name).ShouldBe(["admin"]);

        AccessControl EmptyNodeOf(string id) =>
            new(NodeOf(test).Options with { ClusterId = () => Task.FromResult<string?>(id) }, new MemoryRegister(), test.Clock);
    }

    [Fact]
    public async Task A_file_from_another_cluster_is_dropped()
    {
        using TestAccess test = await WithAnnAsync();
        AccessControl before = await LoadedNodeOfAsync(test);
        before.SaveCopy();
        var moved = new AccessControl(before.Options with { ClusterId = () => Task.FromResult<string?>("second") }, new MemoryRegister(), test.Clock);
        (await moved.Admin.SetUpAsync(null, isReset: false)).Value.Secret.ShouldNotBeNull();
        moved.Known.Users.Select(user => user.Name).ShouldBe(["admin"]);
    }

    [Fact]
    public async Task A_full_document_takes_revocations_and_passwords_and_has_room_when_its_tokens_have_expired()
    {
        using TestAccess test = await StartAsync(options => options with { ValueBytesMax = 4096 });
        await Should.ThrowAsync<AkkaKvException>(() => Task.WhenAll(Enumerable.Range(0, 20).Select(_ => test.TokenAsync("admin"))));
        for (int serial = 1; serial < 9; serial++)
            await test.ChangeAsync(new(AccessAction.RevokeCertificate, $"{serial}{new string('A', 39)}"));
        await test.ChangeAsync(new(AccessAction.SetUser, "admin") { Password = Password, ValidSeconds = 1 });
        test.Clock.Advance(TimeSpan.FromDays(92));
        await test.TokenAsync("admin");
    }

    [Fact]
    public async Task A_user_may_revoke_its_own_tokens_and_change_nothing_else()
    {
        using TestAccess test = await WithAnnAsync();
        ILogin ann = await LoginAsync(test.Access, "ann");
        (string own, string other) = ((await test.TokenAsync("ann")).Split('_')[1], (await test.TokenAsync("admin")).Split('_')[1]);
        foreach (AccessChange change in Enum.GetValues<AccessAction>().SelectMany(action => new AccessChange[] { new(action, "ann"), new(action, other) }))
            (await test.Access.Admin.ChangeAsync(ann, change, Source)).Error!.Code.ShouldBe(KvErrorCode.Forbidden);
        (await test.Access.Admin.ChangeAsync(ann, new(AccessAction.RevokeToken, own), Source)).Error.ShouldBeNull();
        test.Access.Known.Tokens.Select(token => token.Id).ShouldBe([other]);
    }

    [Fact]
    public async Task Logins_do_not_fill_the_document()
    {
        using TestAccess test = await WithAnnAsync();
        ILogin ann = await LoginAsync(test.Access, "ann");
        for (int login = 0; login < 40; login++)
            (await test.Access.Admin.ExchangeAsync(ann, Source)).Error.ShouldBeNull();
        test.Access.Known.Tokens.Count.ShouldBe(32);
    }

    [Fact]
    public async Task A_wrong_change_is_refused_and_changes_nothing()
    {
        using TestAccess test = await WithAnnAsync();
        StepResult before = test.Store.Content;
        (AccessChange Change, string Text)[] cases =
        [
            (new(AccessAction.RemoveUser, "admin"), "no user could manage"),
            (new(AccessAction.SetUser, "admin") { Roles = [] }, "no user could manage"),
            (new(AccessAction.SetUser, "bob") { Roles = ["cook"] }, "no role cook"),
            (new(AccessAction.SetUser, "bob") { Roles = [null!] }, "A name"),
            (new(AccessAction.SetUser, "bob") { Password = "short" }, "12 to 256"),
            (new(AccessAction.SetUser, "bob") { ValidSeconds = 5 }, "takes a time"),
            (new(AccessAction.SetUser, "b:b"), "A name"),
            (new(AccessAction.SetRole, "readonly") { Grants = ["write"] }, "built in"),
            (new(AccessAction.SetRole, "cook") { Grants = ["cook"] }, "found \"cook\""),
            (new(AccessAction.RemoveRole, "of-ann"), "ann has the role"),
            (new(AccessAction.CreateToken, "bob"), "no user bob"),
            (new(AccessAction.CreateToken, "ann") { ValidSeconds = long.MaxValue }, "3650 days"),
            (new(AccessAction.CreateToken, "ann") { Roles = ["readonly"] }, "Only set-user"),
            (new(AccessAction.RevokeCertificate, "client.ann.pem"), "hexadecimal"),
        ];
        foreach ((AccessChange change, string text) in cases)
            (await Should.ThrowAsync<AkkaKvException>(() => test.ChangeAsync(change))).Error.Detail.ShouldContain(text);
        test.Store.Content.ShouldBeSameAs(before);
    }

    private static AccessControl NodeOf(TestAccess test) =>
        new(test.Access.Options with { Certificates = null, CopyFile = test.PathOf("access.json") }, test.Store, test.Clock);

    private static async Task<AccessControl> LoadedNodeOfAsync(TestAccess test)
    {
        AccessControl node = NodeOf(test);
        (await node.RefreshAsync()).ShouldBeNull();
        return node;
    }

    private static async Task<ILogin> LoginAsync(AccessControl node, string? user, string secret = Password) =>
        (await node.LoginAsync(user, secret, Source, default)).Value;
}
