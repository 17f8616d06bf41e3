using System.Threading.Channels;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.Grains;

namespace StreamCoord.Client.Tests.GrainInterfaces;

/// <summary>An observer that queues its events. Thread-safe.</summary>
internal sealed class Watcher : IZNodeWatcher
{
    private readonly Channel<ZNodeEvent> _events = Channel.CreateUnbounded<ZNodeEvent>();

    public Watcher(IGrainFactory grains) => Reference = grains.CreateObjectReference<IZNodeWatcher>(this);

    public IZNodeWatcher Reference { get; }

    /// <summary>Runs before an event is queued. It may wait or throw.</summary>
    public Func<Task> Before { get; set; } = () => Task.CompletedTask;

    public async Task OnChange(ZNodeEvent change)
    {
        await Before();
        _events.Writer.TryWrite(change);
    }

    public Task<ZNodeEvent> NextAsync() =>
        _events.Reader.ReadAsync(TestContext.Current.CancellationToken).AsTask().WaitAsync(ConsumerReads.Limit);

    /// <summary>Returns the next events, each as its kind and path.</summary>
    public async Task<string[]> TakeAsync(int count)
    {
        string[] taken = new string[count];
        for (int i = 0; i < count; i++)
        {
            ZNodeEvent change = await NextAsync();
            taken[i] = $"{change.Kind} {change.Path}";
        }
        return taken;
    }
}
