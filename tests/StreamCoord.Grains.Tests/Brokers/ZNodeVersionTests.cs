using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Mirrors;
using StreamCoord.Grains.Tests.Groups;
using StreamCoord.Grains.Tests.ZNodes;

namespace StreamCoord.Grains.Tests.Brokers;

public sealed class ZNodeVersionTests
{
    [Fact]
    public async Task ALateDeletionOfAConfiguration_SparesTheNextOne()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        GroupConfigStore store = silo.Services.GetRequiredService<GroupConfigStore>();
        Dictionary<string, string> none = [];
        Dictionary<string, string> configs = new() { ["share.auto.offset.reset"] = "earliest" };
        Assert.True(await store.TryWriteAsync("g", configs, ZNodeVersion.Missing));
        ZNodeVersion first = (await store.ReadAsync("g")).Version;
        Assert.True(await store.TryWriteAsync("g", none, first));
        Assert.True(await store.TryWriteAsync("g", configs, ZNodeVersion.Missing));

        Assert.False(await store.TryWriteAsync("g", none, first));
        Assert.False(await store.TryWriteAsync("g", configs, ZNodeVersion.Missing));

        Assert.Equal(configs, (await store.ReadAsync("g")).Configs);
    }

    [Fact]
    public async Task TheOwnerOfADeletedMirror_CannotChangeTheNextOne()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        await silo.Services.GetRequiredService<MetadataStart>().Done;
        ServiceTree tree = silo.Services.GetRequiredService<ServiceTree>();
        MirrorStore old = await CreateAsync("first");
        await old.DeleteAsync();
        await CreateAsync("second");

        await Assert.ThrowsAsync<TreeRefusedException>(() => old.SaveAsync(old.Mirror));
        await Assert.ThrowsAsync<TreeRefusedException>(old.DeleteAsync);

        Assert.Equal("second", (await MirrorStore.ReadAsync(tree, "m")).SourceClusterId);

        async Task<MirrorStore> CreateAsync(string source)
        {
            await MirrorStore.CreateAsync(tree, "m", new StoredMirror(Servers: "", Secret: [], source, new() { IsPaused = true }));
            return (await MirrorStore.OpenAsync(tree, "m", directories: []))!;
        }
    }
}
