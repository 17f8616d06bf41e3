using Microsoft.Extensions.DependencyInjection;
using Orleans.CodeGeneration;
using Orleans.Runtime.Placement;
using Orleans.Serialization.Invocation;
using StreamCoord.Simulator.Apps;

namespace StreamCoord.Simulator.GrainRuntime;

/// <summary>
/// Carries a silo's grain calls. The production directors place the grains, and Orleans' serializer encodes what crosses the network. No
/// call is retried, and one that has timed out or failed may still run.
/// </summary>
internal sealed class GrainCalls(SimulatedSilo silo) : IGrainReferenceRuntime, IPlacementContext
{
    /// <summary>Orleans' default.</summary>
    private const int ForwardsMax = 2;

    // The calls that wait for a response, with the silo that they were sent to.
    private readonly List<(SimulatedSilo To, TaskCompletionSource<Response> Reply)> _pending = [];

    public SiloAddress LocalSilo => silo.Address;

    public SiloStatus LocalSiloStatus => silo.Membership.GetSiloStatus(silo.Address);

    public async ValueTask<T?> InvokeMethodAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        (await CallAsync(reference.GrainId, request)).GetResult<T>();

    public async ValueTask InvokeMethodAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        _ = (await CallAsync(reference.GrainId, request)).Result;

    public void InvokeMethod(GrainReference reference, IInvokable request, InvokeMethodOptions options) => throw NotSimulated.Member();

    public object Cast(IAddressable grain, Type interfaceType) =>
        GrainClasses.CreateProxy(interfaceType, grain.GetGrainId().Type, grain.GetGrainId().Key, this);

    public SiloAddress[] GetCompatibleSilos(PlacementTarget target) =>
        [.. silo.Membership.Members.Where(member => member.Value.Status == SiloStatus.Active).Select(member => member.Key)];

    public IReadOnlyDictionary<ushort, SiloAddress[]> GetCompatibleSilosWithVersions(PlacementTarget target) => throw NotSimulated.Member();

    public object ReferToWatcher(GrainId id) => silo.Cluster.Watchers.ReferFrom(silo, id);

    public void Forward(GrainCall call)
    {
        if (call.ForwardCount < ForwardsMax)
        {
            Send(call with { ForwardCount = call.ForwardCount + 1 });
        }
        else
        {
            call.Respond(silo, Unavailable($"No silo accepts a call of {call.Target}."));
        }
    }

    public void FailCallsToDeadSilos()
    {
        foreach ((SimulatedSilo to, TaskCompletionSource<Response> reply) in _pending.Where(call => silo.SeesDead(call.To)))
        {
            reply.TrySetResult(Unavailable($"The silo of {to.Machine} is dead."));
        }
    }

    public async Task<Response> CallAsync(GrainId target, IInvokable request, long? appCall = null)
    {
        var reply = new TaskCompletionSource<Response>(TaskCreationOptions.RunContinuationsAsynchronously);
        using ITimer timeout = silo.Process.CreateTimer(
            _ => reply.TrySetResult(Response.FromException(new TimeoutException($"{target} has not answered {request.GetMethodName()}."))),
            null,
            request.GetDefaultResponseTimeout() ?? TimeSpan.FromMilliseconds(Cluster.CallTimeoutMs),
            Timeout.InfiniteTimeSpan
        );
        var call = new GrainCall(target, request, Respond) { AppCall = appCall };
        GrainCall? echo = silo.Cluster.Echoes.Copy(call);
        SimulatedSilo to = Send(call);
        _pending.Add((to, reply));
        Response result = await reply.Task.ConfigureAwait(false);
        _pending.Remove((to, reply));
        foreach (double delayMs in echo is null || Echoes.IsFailedRedrive(request, result) ? [] : silo.Cluster.Echoes.DrawDelaysMs())
        {
            silo.Process.After(delayMs, () => SendEcho(echo!));
        }
        return result;

        void Respond(SimulatedSilo from, Response response)
        {
            Response copy =
                response.Exception is not null ? response
                : from == silo ? GrainClasses.Copier.Copy(response)!
                : GrainClasses.Transmit(response);
            silo.Cluster.Network.Send(
                from.Process,
                silo.Process,
                () => reply.TrySetResult(copy),
                () => silo.Process.Run(() => reply.TrySetResult(Unavailable("The connection was reset.")))
            );
        }
    }

    public static Response Unavailable(string reason) => Response.FromException(new SiloUnavailableException(reason));

    private void SendEcho(GrainCall echo)
    {
        silo.Cluster.World.Trace($"echo of {echo.Request.GetMethodName()} to {echo.Target}");
        Send(echo with { Request = GrainClasses.Transmit(echo.Request) });
    }

    // Returns the silo that will respond.
    private SimulatedSilo Send(GrainCall call)
    {
        Task<SiloAddress> placed = PlaceAsync(call.Target);
        Invariant.Holds(placed.IsCompleted);
        if (placed.Exception?.InnerException is { } failure)
        {
            call.Respond(silo, Response.FromException(failure));
            return silo;
        }
        SimulatedSilo to = silo.Cluster.Find(placed.Result);
        // The reference to an app's observer cannot be serialized here.
        GrainCall sent = to == silo || App.IsJoin(call.Request) ? call : call with { Request = GrainClasses.Transmit(call.Request) };
        (World world, double latePercent) = (silo.Cluster.World, silo.Cluster.Network.LateCallPercent);
        if (to != silo && latePercent > 0 && world.Chance(latePercent))
        {
            Reset();
            silo.Process.After(world.Between(1, world.Pick(500, 3_000)), Deliver);
        }
        else
        {
            Deliver();
        }
        return to;

        void Deliver() => silo.Cluster.Network.Send(silo.Process, to.Process, () => to.Grains.Receive(sent), Reset);

        void Reset() => call.Respond(silo, Unavailable("The connection was reset."));
    }

    private Task<SiloAddress> PlaceAsync(GrainId grain)
    {
        if ((silo.Grains.Find(grain) is null ? silo.Cluster.Directory.Find(grain, silo) : silo) is { } host)
        {
            return Task.FromResult(host.Address);
        }
        PlacementStrategy strategy = GrainClasses.Of(grain).Placement;
        if (strategy is PreferLocalPlacement)
        {
            return Task.FromResult(silo.Address);
        }
        IPlacementDirector director = silo.Services.GetKeyedService<IPlacementDirector>(strategy.GetType())
            ?? throw NotSimulated.Member(strategy.GetType().Name);
        return director.OnAddActivation(strategy, new PlacementTarget(grain, [], default, 0), this);
    }
}
