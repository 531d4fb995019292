using AkkaKv.Api;
using AkkaKv.Core.Gateway;

namespace AkkaKv.Core.Tests.Gateway;

public sealed class AttemptLoopTests
{
    private const KvErrorCode Conflict = KvErrorCode.PreconditionFailed;

    private static readonly AttemptOptions OnKeys = OptionsOn("db0", "a", "b");
    private static readonly AttemptOptions OnRegisters = OptionsOn("strong:b", "x", "y");
    private static readonly TransactionTraits Alone = new() { HasOwnOptions = true };
    private static readonly TransactionTraits Strong = new() { IsOnRegisters = true, ClientRepeats = true };

    [Theory]
    [InlineData("{y}b", true)]
    [InlineData("{x}b", false)]
    public void Only_a_transaction_on_several_registers_goes_to_a_leader(string second, bool isForwarded) =>
        LoopOf(default, OptionsOn("strong:b", "{x}a", second)).Next.MayForward.ShouldBe(isForwarded);

    [Fact]
    public void A_transaction_is_forwarded_three_times_and_shares_until_a_refusal_that_is_no_conflict()
    {
        AttemptLoop loop = LoopOf(default, OnKeys);
        KvErrorCode[] refusals = [Conflict, Conflict, Conflict, KvErrorCode.ValueTooLarge];
        AttemptOptions[] attempts = [loop.Next, .. refusals.Select(code => Fail(loop, code).Next)];

        attempts.Select(one => one.MayForward).ShouldBe([true, true, true, false, false]);
        attempts.Select(one => one.MayShare).ShouldBe([true, true, true, true, false]);
        Fail(loop, KvErrorCode.ValueTooLarge).Error.ShouldBe(ErrorOf(KvErrorCode.ValueTooLarge));
    }

    [Fact]
    public void A_request_on_registers_is_forwarded_after_each_conflict_and_runs_alone_once_after_another_refusal()
    {
        AttemptLoop loop = LoopOf(Strong, OnRegisters);
        for (int conflicts = 0; conflicts < 5; conflicts++)
            Fail(loop, Conflict).Next.MayForward.ShouldBeTrue();

        Fail(loop, KvErrorCode.QuorumNotReached).Error.ShouldBeNull();
        (loop.Next.MayShare, loop.Next.MayForward).ShouldBe((false, false));
        Fail(loop, KvErrorCode.QuorumNotReached).Error.ShouldNotBeNull();
        LoopOf(Strong with { IsLarge = true }, OnRegisters).Next.MayShare.ShouldBeFalse();
    }

    [Fact]
    public void A_client_that_repeats_its_request_waits_for_one_timeout()
    {
        Fail(LoopOf(Strong, OnRegisters), Conflict, seconds: 1).Error.ShouldBeNull();
        Fail(LoopOf(Strong, OnRegisters), Conflict, seconds: 2).Error.ShouldBe(TransactionErrors.Contended());
        Fail(LoopOf(Strong, OnRegisters), KvErrorCode.Busy, seconds: 2).Error.ShouldBe(ErrorOf(KvErrorCode.Busy));
    }

    [Fact]
    public void Only_a_write_on_registers_runs_again_after_any_first_refusal()
    {
        Fail(LoopOf(Strong with { IsLarge = true }, OnRegisters), KvErrorCode.ValueTooLarge).Error.ShouldBeNull();
        Fail(LoopOf(Strong with { OnlyReads = true }, OnRegisters), KvErrorCode.ValueTooLarge).Error.ShouldNotBeNull();
        Fail(LoopOf(Alone, OnKeys), KvErrorCode.ValueTooLarge).Error.ShouldNotBeNull();
    }

    [Theory]
    [InlineData(KvErrorCode.NotEnoughReplicas, 3, null, false)]
    [InlineData(KvErrorCode.NotEnoughReplicas, 4, KvErrorCode.NotEnoughReplicas, true)]
    [InlineData(KvErrorCode.QuorumNotReached, 19, null, false)]
    [InlineData(KvErrorCode.QuorumNotReached, 20, KvErrorCode.QuorumNotReached, true)]
    [InlineData(Conflict, 19, null, false)]
    [InlineData(Conflict, 20, KvErrorCode.QuorumNotReached, false)]
    [InlineData(KvErrorCode.ValueTooLarge, 0, KvErrorCode.ValueTooLarge, false)]
    public void A_transaction_is_repeated_for_a_bounded_time(KvErrorCode refusal, int seconds, KvErrorCode? final, bool isOutage)
    {
        AttemptLoop loop = Fail(Fail(LoopOf(Alone, OnKeys), KvErrorCode.NotEnoughReplicas), refusal, seconds);

        (loop.Error?.Code, loop.EndedInOutage).ShouldBe((final, isOutage));
    }

    [Fact]
    public void A_transaction_pauses_in_an_outage_but_not_after_a_conflict()
    {
        AttemptLoop loop = LoopOf(Alone, OnKeys);

        Fail(loop, KvErrorCode.QuorumNotReached).Pause.ShouldBeGreaterThan(TimeSpan.Zero);
        Fail(loop, Conflict).Pause.ShouldBe(TimeSpan.Zero);
    }

    [Theory]
    [InlineData(1, false, true)]
    [InlineData(2, false, false)]
    [InlineData(2, true, true)]
    public void A_client_that_has_just_met_an_outage_or_has_left_does_not_wait(int secondsSinceOutage, bool hasLeft, bool ends)
    {
        AttemptLoop loop = LoopOf(Alone, OnKeys);
        var failed = new FailedAttempt(ErrorOf(KvErrorCode.NotReady)) { SinceOutage = TimeSpan.FromSeconds(secondsSinceOutage) };

        loop.OnFailure(failed with { IsAbandoned = hasLeft }, TimeSpan.Zero);

        loop.EndedInOutage.ShouldBe(ends);
    }

    [Fact]
    public void An_attempt_with_an_unknown_outcome_is_the_last()
    {
        AttemptLoop loop = LoopOf(default, OnKeys);

        loop.OnFailure(new(TransactionErrors.Undecided()), TimeSpan.Zero);

        loop.Error.ShouldBe(TransactionErrors.Undecided());
    }

    [Fact]
    public void A_repeated_read_holds_the_keys_that_earlier_attempts_have_used()
    {
        AttemptLoop loop = LoopOf(new() { OnlyReads = true }, OnKeys);

        loop.OnFailure(new(TransactionErrors.Conflict) { Used = OptionsOn("db0", "c", "a").Keys }, TimeSpan.Zero);

        loop.Next.Keys.Select(key => key.NameText).ShouldBe(["a", "b", "c"]);
        loop.Next.IsRepeated.ShouldBeTrue();
    }

    [Fact]
    public void Replies_grow_up_to_their_limit()
    {
        AttemptLoop loop = LoopOf(Alone with { EnlargedReplyBytesMax = 50 }, OnKeys with { ReplyBytesMax = 10 });

        Fail(loop, KvErrorCode.ObjectTooLarge).Next.ReplyBytesMax.ShouldBe(40);
        Fail(loop, KvErrorCode.ObjectTooLarge).Next.ReplyBytesMax.ShouldBe(50);
        Fail(loop, KvErrorCode.ObjectTooLarge).Error.ShouldBe(ErrorOf(KvErrorCode.ObjectTooLarge));
    }

    [Fact]
    public void A_long_command_runs_again_in_pieces_once()
    {
        AttemptLoop loop = Fail(LoopOf(Alone, OnKeys), Conflict);

        loop.OnFailure(new(TransactionErrors.NeedsPieces), TimeSpan.Zero);
        loop.Next.UsesPieces.ShouldBeTrue();
        loop.OnFailure(new(TransactionErrors.NeedsPieces), TimeSpan.Zero);
        loop.Error.ShouldBe(TransactionErrors.NeedsPieces);
    }

    [Fact]
    public void A_forwarded_program_gets_one_attempt_and_only_in_a_group()
    {
        AttemptOptions forwarded = OnKeys with { Origin = new object() };
        AttemptLoop loop = LoopOf(default, forwarded);

        (loop.Next.MayShare, loop.Next.MayForward).ShouldBe((true, false));
        Fail(loop, Conflict).Error.ShouldBe(ErrorOf(Conflict));
        LoopOf(Alone, forwarded).Error.ShouldBe(TransactionErrors.MustRunAlone);
    }

    private static AttemptOptions OptionsOn(string bucket, params string[] names) =>
        new(RequestOptions.Default, DateTimeOffset.UnixEpoch) { Keys = Array.ConvertAll(names, name => EntryKey.FromText(bucket, name)) };

    private static AttemptLoop LoopOf(TransactionTraits traits, AttemptOptions options) => new(traits, options, TimeSpan.FromSeconds(2));

    private static KvError ErrorOf(KvErrorCode code) => new(code, "Refused.", Retryable: true);

    private static AttemptLoop Fail(AttemptLoop loop, KvErrorCode code, int seconds = 0)
    {
        loop.OnFailure(new(ErrorOf(code)), TimeSpan.FromSeconds(seconds));
        return loop;
    }
}
