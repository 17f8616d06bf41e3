using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Capabilities;
using StreamCoord.Mirrors;

namespace StreamCoord.Grains.Mirrors;

/// <summary>Lists the capabilities that mirrors need to log in at their sources.</summary>
internal sealed class MirrorCapabilities(ServiceTree tree, SourceSecrets secrets) : ICapabilityUser
{
    public static IEnumerable<CapabilityUse> Of(MirrorSource? source) =>
        source is { Kerberos: not null } or { OAuth: not null }
            ? [MirrorsFeature.MirrorLogins.For("A mirror that logs in with Kerberos or OAuth")]
            : [];

    public async Task<IEnumerable<Capability>> ListUsedAsync()
    {
        List<CapabilityUse> uses = [];
        foreach (string name in await tree.ListAsync(MirrorStore.Root))
        {
            uses.AddRange(Of(await secrets.OpenAsync(await MirrorStore.ReadAsync(tree, name))));
        }
        return uses.Select(use => use.Capability);
    }
}
