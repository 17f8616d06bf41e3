using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Topics;
using StreamCoord.Mirrors;
using StreamCoord.Security;

namespace StreamCoord.Grains.Mirrors;

/// <summary>Copies topics, groups and znodes from and to other clusters. Requires schemas, groups and share groups.</summary>
internal sealed class MirrorsFeature : IFeature
{
    public void AddToEveryHost(IServiceCollection services) => services.AddSingleton<ITopicRule, MirrorTopicRule>();

    public void AddServices(IServiceCollection services, BrokerSetup setup)
    {
        services.AddSingleton(setup.Get<KerberosInitiatorFactory>()).AddSingleton<RemoteClusters>();
        services.AddSingleton<SourceSecrets>();
        services.AddSingleton<MirrorMetrics>();
        services.AddSingleton<IZNodeMirrors, ZNodeMirrors>();
        services.AddSingleton<MirrorServices>();
        services.AddSingleton<MirrorCheck>();
        services.AddSingleton<MirrorAdministration>();
        services.AddSingleton<IMirrors>(provider => provider.GetRequiredService<MirrorAdministration>());
        services.AddSingleton<ITopicPusher, TopicPusher>();
        services.AddReportingParticipant<MirrorKeeper>();
        services.AddSingleton<IGaugeSource, MirrorGauges>();
    }
}
