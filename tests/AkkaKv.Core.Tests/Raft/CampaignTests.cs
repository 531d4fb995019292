using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Tests.Raft;

public sealed class CampaignTests
{
    private static readonly RaftOptions Five = new(Self: 0, Voters: 5);

    [Fact]
    public void Recovering_voters_make_no_majority()
    {
        Campaign vote = Granted(CampaignStage.Vote, preVote: null, Sound(1), Sound(2), Recovering(3), Recovering(4));
        vote.Result.ShouldBe(CampaignResult.Open);

        vote.Grant(4, Sound(5));
        vote.Result.ShouldBe(CampaignResult.Majority);
    }

    [Fact]
    public void A_recovering_candidate_needs_all_voters()
    {
        Responder[] all = [Recovering(1), Sound(2), Sound(3), Sound(4), Sound(5)];
        Campaign preVote = Granted(CampaignStage.PreVote, preVote: null, all);

        Granted(CampaignStage.Vote, preVote, all[..4]).Result.ShouldBe(CampaignResult.Open);
        Granted(CampaignStage.Vote, preVote, all).Result.ShouldBe(CampaignResult.Unanimous);
    }

    [Fact]
    public void A_voter_that_has_lost_its_disk_since_the_pre_vote_makes_no_unanimity()
    {
        Campaign preVote = Granted(CampaignStage.PreVote, preVote: null, Recovering(1), Sound(2), Sound(3), Sound(4), Sound(5));

        Granted(CampaignStage.Vote, preVote, Recovering(1), Sound(2), Recovering(33), Sound(4), Sound(5)).Result.ShouldBe(CampaignResult.Open);
    }

    private static Responder Sound(ulong incarnation) => new(incarnation, IsRecovering: false);

    private static Responder Recovering(ulong incarnation) => new(incarnation, IsRecovering: true);

    private static Campaign Granted(CampaignStage stage, Campaign? preVote, params Responder[] voters)
    {
        var campaign = new Campaign(Five, stage, term: 2, attempt: 1, preVote);
        foreach ((int rank, Responder voter) in voters.Index())
            campaign.Grant(rank, voter);
        return campaign;
    }
}
