namespace StreamCoord.Streaming.News;

/// <summary>
/// Intercepts subscriptions to reject unsupported streams and notify the stream's queue. Orleans notifies a queue only if it has seen an
/// event of the stream since it started, so a subscriber replaying an idle stream would otherwise wait for the next event.
/// </summary>
/// <param name="provider">The provider's name.</param>
/// <param name="prepare">
/// Called before each subscription. Throws if the provider does not serve the stream. Returns the mailboxes to notify.
/// </param>
internal sealed class SubscriptionFilter(string provider, Func<StreamId, Task<IQueueNewsGrain[]>> prepare) : IIncomingGrainCallFilter
{
    private const string Interface = "Orleans.Streams.IPubSubRendezvousGrain";
    private const string Method = "RegisterConsumer";

    public async Task Invoke(IIncomingGrainCallContext call)
    {
        if (
            call.MethodName != Method
            || call.InterfaceName != Interface
            || call.Request.GetArgument(1) is not QualifiedStreamId stream
            || stream.ProviderName != provider
        )
        {
            await call.Invoke();
            return;
        }
        IQueueNewsGrain[] mailboxes = await prepare(stream.StreamId);
        await call.Invoke();
        await Task.WhenAll(mailboxes.Select(news => news.Tell(new QueueNews(stream.StreamId, 0, null))));
    }
}
