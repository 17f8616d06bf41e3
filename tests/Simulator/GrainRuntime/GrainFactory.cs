using System.Reflection;
using StreamCoord.Simulator.Apps;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.GrainRuntime;

/// <summary>Provides the overloads of <c>GetGrain</c> that the production code uses.</summary>
#pragma warning disable CA1852 // DispatchProxy derives from it.
internal class GrainFactory : DispatchProxy
#pragma warning restore CA1852
{
    private readonly Dictionary<(Type Contract, IdSpan Key), object> _proxies = [];
    private IGrainReferenceRuntime _calls = null!;

    public static IGrainFactory Create(IGrainReferenceRuntime calls)
    {
        IGrainFactory factory = Create<IGrainFactory, GrainFactory>();
        ((GrainFactory)factory)._calls = calls;
        return factory;
    }

    protected override object Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        if (args is [IConnectionsObserver observer] && _calls is App app)
        {
            return app.Register(observer);
        }
        if (args is [GrainId watcher] && _calls is GrainCalls calls)
        {
            return calls.ReferToWatcher(watcher);
        }
        (Type contract, IdSpan key) = args switch
        {
            [Guid id, null] => (targetMethod!.ReturnType, GrainIdKeyExtensions.CreateGuidKey(id)),
            [string text, null] => (targetMethod!.ReturnType, IdSpan.Create(text)),
            [long number, null] => (targetMethod!.ReturnType, GrainIdKeyExtensions.CreateIntegerKey(number)),
            [GrainId grain, GrainInterfaceType type] => (GrainClasses.ContractOf(type), grain.Key),
            _ => throw NotSimulated.Member($"{targetMethod}"),
        };
        return _proxies.GetValueOrDefault((contract, key))
            ?? (_proxies[(contract, key)] = GrainClasses.CreateProxy(contract, null, key, _calls));
    }
}
