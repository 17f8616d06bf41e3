using Orleans.CodeGeneration;
using Orleans.Serialization.Invocation;
using StreamCoord.Grains;
using StreamCoord.Simulator.Apps;

namespace StreamCoord.Simulator.GrainRuntime;

/// <summary>The observers of apps. As in Orleans, any silo reaches one by its id, for as long as its app runs.</summary>
internal sealed class AppWatchers
{
    private readonly Dictionary<GrainId, (App App, IZNodeWatcher Watcher)> _all = [];

    /// <summary>Returns the reference that an app passes to silos.</summary>
    public IZNodeWatcher Add(App app, IZNodeWatcher watcher)
    {
        var id = GrainId.Create(GrainTypePrefix.ClientPrefix, $"watcher-{_all.Count}");
        _all[id] = (app, watcher);
        return (IZNodeWatcher)GrainClasses.CreateProxy(typeof(IZNodeWatcher), id.Type, id.Key, app);
    }

    public object ReferFrom(SimulatedSilo silo, GrainId id) =>
        GrainClasses.CreateProxy(typeof(IZNodeWatcher), id.Type, id.Key, new Calls(this, silo));

    private sealed class Calls(AppWatchers watchers, SimulatedSilo from) : IGrainReferenceRuntime
    {
        public async ValueTask InvokeMethodAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options)
        {
            // A restored cluster has the watches of the original's apps.
            (App app, IZNodeWatcher watcher) = watchers._all.TryGetValue(reference.GrainId, out var found)
                ? found
                : throw new SiloUnavailableException("The client is not connected.");
            await from.Cluster.Network.CallAsync(from.Process, app.Process, Cluster.CallTimeoutMs, async () =>
            {
                await (request.GetArgumentCount() == 0 ? watcher.Ping() : watcher.OnChange((ZNodeEvent)request.GetArgument(0)!));
                return true;
            });
        }

        public ValueTask<T?> InvokeMethodAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
            throw NotSimulated.Member();

        public void InvokeMethod(GrainReference reference, IInvokable request, InvokeMethodOptions options) => throw NotSimulated.Member();

        public object Cast(IAddressable grain, Type interfaceType) => throw NotSimulated.Member();
    }
}
