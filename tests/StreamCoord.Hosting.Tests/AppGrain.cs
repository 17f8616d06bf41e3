using Orleans.Streams;
using StreamCoord.ZNodes;

namespace StreamCoord.Hosting.Tests;

public interface IAppGrain : IGrainWithStringKey
{
    Task<string> Greet();

    Task Subscribe();

    Task<bool> HasSeen(string path);
}

public sealed class AppGrain : Grain, IAppGrain
{
    private readonly HashSet<string?> _seen = [];

    public Task<string> Greet() => Task.FromResult("hello");

    public Task Subscribe() =>
        this.GetStreamProvider(ZNodeChanges.Provider)
            .GetStream<WatchEvent>(StreamId.Create(ZNodeChanges.Namespace, ZNodeChanges.Key))
            .SubscribeAsync((WatchEvent change, StreamSequenceToken? _) => Task.FromResult(_seen.Add(change.Path)));

    public Task<bool> HasSeen(string path) => Task.FromResult(_seen.Contains(path));
}
