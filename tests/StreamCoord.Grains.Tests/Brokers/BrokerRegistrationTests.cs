using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Tests.Replicas;
using StreamCoord.Grains.Tests.Storage;
using StreamCoord.Grains.Tests.Topics;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.Brokers;

/// <summary>A silo reports that it is ready when its registration has started.</summary>
public sealed class BrokerRegistrationTests
{
    [Theory]
    [InlineData(1, true)]
    [InlineData(int.MaxValue, false)]
    public async Task InACluster_TheStartOutlastsAShortRefusal_ButNotALastingOne(int refusals, bool isRegistered)
    {
        await using TopicSilo silo = await TopicSilo.StartAsync(new SqliteFile());
        await silo.Services.GetRequiredService<MetadataStart>().Done;
        var time = new FakeTimeProvider();
        ICoordination tree = DispatchProxy.Create<ICoordination, RefusingTree>();
        var refusing = (RefusingTree)tree;
        (refusing.Inner, refusing.Refusals) = (silo.Tree, refusals);
        await using BrokerRegistration registration = ActivatorUtilities.CreateInstance<BrokerRegistration>(
            silo.Services,
            new ServiceTree(tree, new ZNodeOptions()),
            ActivatorUtilities.CreateInstance<MetadataStart>(silo.Services, new TrioMembership(new NodeId(1)), time)
        );

        Task starting = registration.StartAsync(new BrokerEndpoints("127.0.0.1", [], null));
        await Poll.AdvanceUntilAsync(() => time.Advance(TimeSpan.FromMilliseconds(250)), () => starting.IsCompleted);
        await starting;

        Assert.Equal(isRegistered, await silo.ReadAsync("/brokers/ids/1") is not null);
    }

#pragma warning disable CA1852 // DispatchProxy derives from this class.
    private class RefusingTree : DispatchProxy
#pragma warning restore CA1852
    {
        public ICoordination? Inner { get; set; }

        public int Refusals { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            Refusals-- > 0
                ? throw new CoordinationUnavailableException("Too few replicas are in sync.")
                : targetMethod!.Invoke(Inner, args);
    }
}
