using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization.Invocation;

namespace StreamCoord.Simulator.GrainRuntime;

/// <summary>One instance of a grain. Calls wait while it activates or deactivates, and running calls delay its end.</summary>
internal sealed class Activation : IGrainContext, IWorkItemScheduler
{
    private readonly SimulatedSilo _silo;
    private readonly GrainClass _class;
    private readonly TurnScheduler _turns;
    private readonly AsyncServiceScope _scope;
    private readonly Queue<GrainCall> _waiting = [];
    private readonly TaskCompletionSource _deactivated = new();
    private DeactivationReason? _ending;
    private bool _isActive;
    private int _runningCount;

    public Activation(SimulatedSilo silo, GrainId id)
    {
        (_silo, GrainId, _class) = (silo, id, GrainClasses.Of(id));
        (_turns, _scope) = (new TurnScheduler(this, silo.Process), silo.Services.CreateAsyncScope());
        Run(ActivateAsync);
    }

    public GrainId GrainId { get; }

    public object? GrainInstance { get; private set; }

    public IServiceProvider ActivationServices => _scope.ServiceProvider;

    public Task Deactivated => _deactivated.Task;

    /// <summary>Until then, the grain has asked not to be collected.</summary>
    public double KeptUntilMs { get; set; }

    public bool IsCollectible => _runningCount == 0 && KeptUntilMs <= _silo.Process.World.NowMs;

    public bool IsEnding => _ending is not null;

    GrainReference IGrainContext.GrainReference => throw NotSimulated.Member();

    ActivationId IGrainContext.ActivationId => throw NotSimulated.Member();

    GrainAddress IGrainContext.Address => throw NotSimulated.Member();

    IGrainLifecycle IGrainContext.ObservableLifecycle => throw NotSimulated.Member();

    IWorkItemScheduler IGrainContext.Scheduler => this;

    public void Receive(GrainCall call)
    {
        _waiting.Enqueue(call);
        Proceed();
    }

    /// <summary>Starts work on the grain's scheduler, beside whatever runs there.</summary>
    public void Run(Func<Task> work)
    {
        _runningCount++;
        _silo.Process.World.Spawn(() =>
            _turns.RunAsync(async () =>
            {
                RequestContext.Clear();
                await work();
                _runningCount--;
                Proceed();
            })
        );
    }

    public void Deactivate(DeactivationReason deactivationReason, CancellationToken cancellationToken = default)
    {
        _ending ??= deactivationReason;
        Proceed();
    }

    public void QueueAction(Action action)
    {
        // Only a weak reference still leads to an ended grain. Its turn would draw a random number unless a collection came first.
        if (!Deactivated.IsCompleted)
        {
            QueueTask(new Task(action));
        }
    }

    public void QueueAction(Action<object> action, object state) => QueueAction(() => action(state));

    public void QueueTask(Task task) => task.Start(_turns);

    public object? GetTarget() => GrainInstance;

    public object? GetComponent(Type componentType) => componentType.IsInstanceOfType(GrainInstance) ? GrainInstance : null;

    bool IEquatable<IGrainContext>.Equals(IGrainContext? other) => ReferenceEquals(this, other);

    void IGrainContext.SetComponent<TComponent>(TComponent? value)
        where TComponent : class => throw NotSimulated.Member();

    void IGrainContext.ReceiveMessage(object message) => throw NotSimulated.Member();

    void IGrainContext.Activate(Dictionary<string, object>? requestContext, CancellationToken cancellationToken) =>
        throw NotSimulated.Member();

    void IGrainContext.Rehydrate(IRehydrationContext context) => throw NotSimulated.Member();

    void IGrainContext.Migrate(Dictionary<string, object>? requestContext, CancellationToken cancellationToken) =>
        throw NotSimulated.Member();

    private void Proceed()
    {
        while (_isActive && !IsEnding && (_class.IsReentrant || _runningCount == 0) && _waiting.TryDequeue(out GrainCall? call))
        {
            call.Request.SetTarget(this);
            Run(async () =>
            {
                Array.ForEach(call.Context, entry => RequestContext.Set(entry.Key, entry.Value));
                Response response = await _silo.InvokeAsync(call);
                Trace(call.Request, response);
                call.Respond(_silo, response);
            });
        }
        if (_ending is { } reason && _runningCount == 0 && !Deactivated.IsCompleted)
        {
            Run(() => EndAsync(reason));
        }
    }

    private void Trace(IInvokable request, Response response)
    {
        if (_silo.Process.World is { IsTraced: true } world)
        {
            world.Trace($"{_silo.Machine} answers {GrainId}.{request.GetMethodName()}: {response.Exception?.Message ?? response.Result}");
        }
    }

    private async Task ActivateAsync()
    {
        GrainInstance = _class.Create(ActivationServices, null);
        try
        {
            await ((Grain)GrainInstance).OnActivateAsync(CancellationToken.None);
            _isActive = true;
        }
#pragma warning disable CA1031 // The callers receive every exception.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            _ending = new DeactivationReason(DeactivationReasonCode.ActivationFailed, failure.Message);
            while (_waiting.TryDequeue(out GrainCall? call))
            {
                call.Respond(_silo, Response.FromException(failure));
            }
        }
    }

    private async Task EndAsync(DeactivationReason reason)
    {
        await (_isActive ? ((Grain)GrainInstance!).OnDeactivateAsync(reason, CancellationToken.None) : Task.CompletedTask);
        (GrainInstance as IDisposable)?.Dispose();
        await _scope.DisposeAsync();
        _silo.Grains.Remove(this);
        while (_waiting.TryDequeue(out GrainCall? call))
        {
            _silo.Calls.Forward(call);
        }
        _deactivated.SetResult();
    }
}
