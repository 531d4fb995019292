using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Structures;

public sealed class SpliceTests
{
    private readonly Owner _owner = Owner.Three("['a','b','c','d']").A;

    [Fact]
    public void Indexes_are_those_of_the_read_and_later_insertions_stay()
    {
        VersionVector read = _owner.Set.Seen;
        _owner.Run(new Update().Push("", "front", front: true).Insert("/2", "middle").Push("", "back"));

        Splice("4,'ranges':[[0,2],[3,1,'x','y']]", read).Refusal.ShouldBeNull();

        _owner.Value.ShouldBe("['front','middle','c','back','x','y']");
    }

    [Theory]
    [InlineData("[{'op':'pop','path':'','front':true},{'op':'push','path':'','values':['e']}]")]
    [InlineData("[{'op':'move','from':'/0','path':'/2'}]")]
    [InlineData("[{'op':'set','path':'/0','value':'z'}]")]
    public void A_removal_or_a_move_since_the_read_refuses_it(string concurrent)
    {
        VersionVector read = _owner.Set.Seen;
        _owner.Run(concurrent);
        string? before = _owner.Value;

        Splice("4,'ranges':[[0,1]]", read).Refusal!.Code.ShouldBe(KvErrorCode.UpdateFailed);

        _owner.Value.ShouldBe(before);
    }

    [Theory]
    [InlineData("4,'ranges':[[4,1]]")]
    [InlineData("4,'ranges':[[5,0]]")]
    [InlineData("4,'ranges':[[1,1],[2,1]]")]
    [InlineData("4,'ranges':[[1,2147483647]]")]
    [InlineData("4,'ranges':[[-1,1]]")]
    [InlineData("4,'ranges':[[1]]")]
    [InlineData("4,'ranges':[1]")]
    [InlineData("'4','ranges':[]")]
    public void Ranges_outside_of_the_list_or_out_of_order_are_invalid(string members) =>
        Splice(members, null).Refusal!.Code.ShouldBe(KvErrorCode.InvalidUpdate);

    [Fact]
    public void An_expiry_may_be_a_time()
    {
        _owner.Run("[{'op':'expire','path':'/1','at':'2030-01-01T00:00:00Z'}]");
        _owner.Value.ShouldBe("['a',{'$expires':'2030-01-01T00:00:00Z','$value':'b'},'c','d']");
        _owner.Try("[{'op':'expire','path':'','at':'2030-01-01T00:00:00Z','ttl':'1s'}]").Refusal!.Code.ShouldBe(KvErrorCode.InvalidUpdate);
    }

    private WriteEffect Splice(string members, VersionVector? read) =>
        _owner.Write(new PutRequest(Owner.Bytes($"[{{'op':'splice','path':'','length':{members}}}]"), ContentTypes.Update), read);
}
