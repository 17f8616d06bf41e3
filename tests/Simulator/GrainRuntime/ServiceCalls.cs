using System.Runtime.CompilerServices;
using Orleans.CodeGeneration;
using Orleans.Serialization.Invocation;

namespace StreamCoord.Simulator.GrainRuntime;

/// <summary>Carries the calls from one silo to the <see cref="ReplicaService"/> of another, which has no activation to place.</summary>
internal sealed class ServiceCalls : IGrainReferenceRuntime, ITargetHolder
{
    private readonly SimulatedSilo _from;
    private readonly SimulatedSilo _to;

    // The constructor of its base class needs a running Orleans. The service itself needs only the silo's container.
    private readonly ReplicaService _service = (ReplicaService)RuntimeHelpers.GetUninitializedObject(typeof(ReplicaService));

    private ServiceCalls(SimulatedSilo from, SimulatedSilo to) => (_from, _to, ServicesOf(_service)) = (from, to, to.Services);

    public static IReplicaService Connect(SimulatedSilo from, SimulatedSilo to) =>
        (IReplicaService)GrainClasses.CreateProxy(typeof(IReplicaService), type: null, key: default, new ServiceCalls(from, to));

    public async ValueTask<T?> InvokeMethodAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        (await CallAsync(request)).GetResult<T>();

    public async ValueTask InvokeMethodAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        _ = (await CallAsync(request)).Result;

    public void InvokeMethod(GrainReference reference, IInvokable request, InvokeMethodOptions options) => throw NotSimulated.Member();

    public object Cast(IAddressable grain, Type interfaceType) => throw NotSimulated.Member();

    public object GetTarget() => _service;

    public object GetComponent(Type componentType) => _service;

    private Task<Response> CallAsync(IInvokable request)
    {
        IInvokable received = GrainClasses.Transmit(request);
        received.SetTarget(this);
        int timeoutMs = (int)request.GetDefaultResponseTimeout()!.Value.TotalMilliseconds;
        return _from.Cluster.Network.CallAsync(_from.Process, _to.Process, timeoutMs, () => received.Invoke().AsTask());
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "<services>P")]
    private static extern ref IServiceProvider ServicesOf(ReplicaService service);
}
