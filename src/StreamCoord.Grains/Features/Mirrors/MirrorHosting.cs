using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Capabilities;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Startup;
using StreamCoord.Mirrors;
using StreamCoord.Security;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// Registers <see cref="IMirrors"/>, its job and <see cref="ITopicPusher"/>. Requires brokers, events, schemas, groups and share groups.
/// </summary>
internal static class MirrorHosting
{
    public static ISiloBuilder AddMirrors(this ISiloBuilder silo, KerberosInitiatorFactory initiators)
    {
        silo.Services.AddSingleton(initiators).AddSingleton<RemoteClusters>();
        silo.Services.AddSingleton<SourceSecrets>();
        silo.Services.AddSingleton<ICapabilityUser, MirrorCapabilities>();
        silo.Services.AddSingleton<MirrorMetrics>();
        silo.Services.AddSingleton<IZNodeMirrors, ZNodeMirrors>();
        silo.Services.AddSingleton<MirrorServices>();
        silo.Services.AddSingleton<MirrorCheck>();
        silo.Services.AddSingleton<MirrorAdministration>();
        silo.Services.AddSingleton<IMirrors>(services => services.GetRequiredService<MirrorAdministration>());
        silo.Services.AddSingleton<ITopicPusher, TopicPusher>();
        silo.Services.AddParticipant<MirrorKeeper>();
        silo.Services.AddSingleton<IProblemSource>(services => services.GetRequiredService<MirrorKeeper>());
        silo.Services.AddSingleton<IGaugeSource, MirrorGauges>();
        return silo;
    }
}
