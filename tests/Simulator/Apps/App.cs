using Microsoft.Extensions.Logging;
using Orleans.CodeGeneration;
using Orleans.Serialization.Invocation;
using StreamCoord.Client;
using StreamCoord.Grains;
using StreamCoord.Simulator.GrainRuntime;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.Apps;

/// <summary>
/// One run of a program with the real C# client. As in Orleans, the calls of a grain pass through one silo while that is a member, and a
/// call that has timed out may still run. A call that is sent twice takes any gateway the second time.
/// </summary>
#pragma warning disable CA1001 // The logger factory holds only memory.
internal sealed class App : IGrainReferenceRuntime
#pragma warning restore CA1001
{
    private readonly Cluster _cluster;
    private readonly World _world;
    private readonly Dictionary<GrainId, BrokerSilo> _gateways = [];
    private readonly TaskCompletionSource _ended = new();
    private IConnectionsObserver? _observer;
    private double _pausedUntilMs = double.MinValue;
    private long _lastCall;

    public App(Cluster cluster)
    {
        (_cluster, _world, Process) = (cluster, cluster.World, new SimulatedProcess(cluster.World, cluster.Outside.Machine));
        _lastCall = _world.Random.NextInt64();
        Process.Ended += _ended.SetResult;
        Logging = new LoggerFactory([Process]);
        Grains = GrainFactory.Create(this);
        Client = new StreamCoordClient(Grains, options: null, Logging, Process, server: null, _world.NewGuid);
    }

    public SimulatedProcess Process { get; }

    public ILoggerFactory Logging { get; }

    public IGrainFactory Grains { get; }

    public StreamCoordClient Client { get; }

    /// <summary>Until then, the app runs but reaches no gateway.</summary>
    public double CutUntilMs { get; set; }

    /// <summary>Completes when the process ends. Its own tasks then never do.</summary>
    public Task Ended => _ended.Task;

    /// <summary>True during a pause, and until the timers that it has held back have run.</summary>
    public bool WasJustPaused => _world.NowMs < _pausedUntilMs + 10;

    public static bool IsJoin(IInvokable request) =>
        request.GetInterfaceType() == typeof(IZNodeClientGrain) && request.GetMethodName() == nameof(IZNodeClientGrain.Join);

    public Task DelayAsync(double ms, CancellationToken stop = default) => Task.Delay(TimeSpan.FromMilliseconds(ms), Process, stop);

    public void Pause(double ms)
    {
        if (!Process.IsPaused)
        {
            Process.Pause();
            _pausedUntilMs = _world.NowMs + ms;
            _world.After(ms, Process.Resume);
        }
    }

    /// <summary>Returns the reference that the client passes to silos.</summary>
    public object Register(IConnectionsObserver observer)
    {
        _observer = observer;
        return ReferTo(IdSpan.Create($"{_world.NewGuid():n}"), this);
    }

    public async ValueTask<T?> InvokeMethodAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        (await CallAsync(reference.GrainId, request)).GetResult<T>();

    public async ValueTask InvokeMethodAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        _ = (await CallAsync(reference.GrainId, request)).Result;

    public void InvokeMethod(GrainReference reference, IInvokable request, InvokeMethodOptions options) => throw NotSimulated.Member();

    public object Cast(IAddressable grain, Type interfaceType) =>
        GrainClasses.CreateProxy(interfaceType, grain.GetGrainId().Type, grain.GetGrainId().Key, this);

    private static object ReferTo(IdSpan key, IGrainReferenceRuntime runtime) =>
        GrainClasses.CreateProxy(typeof(IConnectionsObserver), GrainType.Create("app"), key, runtime);

    private async Task<Response> CallAsync(GrainId target, IInvokable request)
    {
        if (_world.NowMs < CutUntilMs || FindGateway(target) is not { } gateway)
        {
            await DelayAsync(_world.Between(1, 100));
            return GrainCalls.Unavailable("No gateway accepts connections.");
        }
        (long id, AppCopies copies) = (++_lastCall, _cluster.Echoes.OfApps);
        KeyValuePair<string, object>[] context = AppCopies.ContextOf(request, id);
        if (copies.Draw(request) is not { } plan)
        {
            // Later than the client's attempt timeout, so that it has tried again by then.
            return await SendAsync(gateway, _world.Chance(_cluster.Network.LateCallPercent) ? _world.Between(5_000, 9_000) : 0);
        }
        _world.Trace($"an app sends {target}.{request.GetMethodName()} twice: {plan}");
        (Task<Response> first, Task<Response> second) = (
            SendAsync(gateway, plan.FirstLateMs),
            SendAsync(_world.Pick(ListGateways()), plan.SecondLateMs)
        );
        (plan.LosesFirstResponse ? first : second).Ignore();
        return await (plan.LosesFirstResponse ? second : first);

        Task<Response> SendAsync(BrokerSilo through, double lateMs)
        {
            IInvokable sent;
            try
            {
                sent = Transmit(request, through);
            }
            catch (OrleansException refusal)
            {
                return Task.FromResult(Response.FromException(refusal));
            }
            return _cluster.Network.CallAsync(Process, through.Process, Cluster.CallTimeoutMs, async () =>
            {
                await Task.Delay(TimeSpan.FromMilliseconds(lateMs), through.Process);
                RequestContext.Clear();
                Array.ForEach(context, entry => RequestContext.Set(entry.Key, entry.Value));
                Response response = await through.Calls.CallAsync(target, sent, id);
                return response.Exception is null ? GrainClasses.Transmit(response) : response;
            });
        }
    }

    private BrokerSilo? FindGateway(GrainId target) =>
        _gateways.GetValueOrDefault(target) is { } known && IsOpen(known) ? known
        : ListGateways() is [_, ..] open ? _gateways[target] = _world.Pick(open)
        : null;

    private BrokerSilo[] ListGateways() => [.. _cluster.Machines.Select(machine => machine.Silo).OfType<BrokerSilo>().Where(IsOpen)];

    private bool IsOpen(BrokerSilo silo) => silo is { IsListening: true, Process.IsAlive: true } && !_cluster.Members.IsDead(silo);

    // A connection's grain is placed on its gateway, so that silo sends its events.
    private IInvokable Transmit(IInvokable request, BrokerSilo gateway)
    {
        if (request.GetMethodName() == nameof(IZNode.Watch))
        {
            // The reference to an observer cannot be serialized here.
            var watch = (IInvokable)Activator.CreateInstance(request.GetType())!;
            watch.SetArgument(0, request.GetArgument(0)!);
            watch.SetArgument(1, request.GetArgument(1)!);
            return watch;
        }
        if (!IsJoin(request))
        {
            return GrainClasses.Transmit(request);
        }
        var join = (IInvokable)Activator.CreateInstance(request.GetType())!;
        join.SetArgument(0, request.GetArgument(0)!);
        join.SetArgument(1, ReferTo(((IAddressable)request.GetArgument(1)!).GetGrainId().Key, new Events(this, gateway)));
        return join;
    }

    private sealed class Events(App app, BrokerSilo from) : IGrainReferenceRuntime
    {
        public async ValueTask InvokeMethodAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
            await app._cluster.Network.CallAsync(from.Process, app.Process, Cluster.CallTimeoutMs, async () =>
            {
                await app._observer!.OnEvents((IReadOnlyList<ConnectionEvents>)request.GetArgument(0)!);
                return true;
            });

        public ValueTask<T?> InvokeMethodAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
            throw NotSimulated.Member();

        public void InvokeMethod(GrainReference reference, IInvokable request, InvokeMethodOptions options) => throw NotSimulated.Member();

        public object Cast(IAddressable grain, Type interfaceType) => throw NotSimulated.Member();
    }
}
