using Orleans.Providers.Streams.Common;
using Orleans.Streams;
using Orleans.Streams.Core;
using StreamCoord.Streaming.Tests.Clusters;
using StreamCoord.ZNodes;

namespace StreamCoord.Streaming.Tests.Docs;

/// <inheritdoc cref="IWatcherGrain"/>
public sealed class WatcherGrain : Grain, IWatcherGrain, IStreamSubscriptionObserver, IAsyncObserver<WatchEvent>
{
    public Task WatchAsync() =>
        this.GetStreamProvider("changes").GetStream<WatchEvent>(StreamId.Create("znodes", "/shop")).SubscribeAsync(this);

    // Called on reactivation.
    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) => handleFactory.Create<WatchEvent>().ResumeAsync(this);

    public Task OnNextAsync(WatchEvent change, StreamSequenceToken? token = null) => NotifyAsync($"{change.Type} {change.Path}");

    public Task OnErrorAsync(Exception ex) => throw ex;

    private Task NotifyAsync(string what) => Received.By(this.GetPrimaryKeyString()).AddAsync(what, new EventSequenceTokenV2(0));
}
