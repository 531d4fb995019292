using AkkaKv.Api;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Tests.Node;

namespace AkkaKv.Node.Tests.Watching;

public sealed class EventFeedTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly WatchQuery All = new(Bucket: null) { Wait = WatchQuery.WaitMax };

    [Fact]
    public async Task Polls_take_no_places_of_requests_and_end_with_an_event_their_caller_or_the_node()
    {
        Task<KvResult<KeyEventPage>> last;
        await using (KvNode node = OpenNode.Of(loops: 2))
        {
            await OpenNode.WaitReadyAsync(node);
            (await node.PollEventsAsync(All with { Cursor = "x" })).Error!.Code.ShouldBe(KvErrorCode.InvalidContext);
            WatchQuery next = All with { Cursor = (await node.PollEventsAsync(All)).Value.Cursor };
            using var leaving = new CancellationTokenSource();
            Task left = node.PollEventsAsync(next, leaving.Token).AsTask();
            Task<KvResult<KeyEventPage>>[] polls = [.. Enumerable.Range(0, 1000).Select(_ => node.PollEventsAsync(next).AsTask())];
            last = node.PollEventsAsync(next with { Bucket = "other" }).AsTask();
            node.Host.CallsWaiting.ShouldBeLessThan(10);
            await leaving.CancelAsync();
            await Should.ThrowAsync<OperationCanceledException>(left.WaitAsync(Patience));

            // Other nodes could not read an event with this key, nor any after it.
            var put = new PutRequest(new byte[1]);
            Task invalid = node.PutAsync(EntryKey.FromText(new string('b', 65), "k"), put, null, leaving.Token).AsTask();
            await Should.ThrowAsync<OperationCanceledException>(invalid);
            WriteReceipt receipt = (await node.PutAsync(EntryKey.FromText("b", "k"), put)).Value;

            (await Task.WhenAll(polls).WaitAsync(Patience)).ShouldAllBe(page => page.Value.Events.Single().Tag == receipt.Tag);
        }

        (await last.WaitAsync(Patience)).Error.ShouldNotBeNull();
    }
}
