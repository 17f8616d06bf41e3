using Confluent.Kafka.Admin;
using StreamCoord.Release.Tests.Platforms;

namespace StreamCoord.Release.Tests;

[Collection(Archives.Collection)]
public sealed class ScenarioTests(Archives archives)
{
    public static MatrixTheoryData<string, string> Pairs => new(Archives.PlatformNames, Archives.PlatformNames);

    public static TheoryData<string> Platforms => [.. Archives.PlatformNames];

    [Theory, MemberData(nameof(Pairs))]
    public async Task WhatAKilledSiloWrote_IsThereOnEveryPlatform(string writer, string reader) =>
        await (await archives.ScenarioAsync(writer)).ReopenAsync(await archives.PlatformAsync(reader), archives.NewFolder());

    [Theory]
    [InlineData(Archives.Tool)]
    [InlineData(Archives.PortableTool)]
    public async Task WhatTheToolsPackageWrote_IsThereForTheArchive(string writer) =>
        await (await archives.ScenarioAsync(writer)).ReopenAsync(await archives.PlatformAsync(Archives.Native), archives.NewFolder());

    [Fact]
    public async Task AnOldArmProcessor_ServesEverythingButTables()
    {
        Platform old = ((QemuPlatform)await archives.PlatformAsync(Archives.Qemu)).On("cortex-a72");

        await (await archives.ScenarioAsync(Archives.Native)).ReopenAsync(old, archives.NewFolder(), async clients =>
        {
            CreateTopicsException refusal = await Assert.ThrowsAsync<CreateTopicsException>(() =>
                clients.CreateTopicAsync("more", "streamcoord.table=append")
            );
            Assert.Contains("Armv8.1", refusal.Message, StringComparison.Ordinal);
        });
    }

    /// <summary>A silo knows its directory from a copy by the creation time, which Wine does not keep.</summary>
    [Fact]
    public async Task ARestartedSilo_StillWritesToItsTier()
    {
        Platform platform = await archives.PlatformAsync(Archives.Native);
        string folder = archives.NewFolder();
        foreach (string value in new[] { "before the restart", "after the restart" })
        {
            await using RunningSilo silo = await RunningSilo.StartAsync(
                platform,
                folder,
                "--tier",
                "tier",
                "--StreamCoord:Log:MaintenanceIntervalMs=500"
            );
            using var clients = new Clients(silo);
            string topic = value.Split(' ')[0];
            await clients.CreateTopicAsync(topic, "remote.storage.enable=true", "segment.bytes=1000");
            await silo.UntilAsync(async () =>
            {
                await clients.ProduceAsync(topic, "", value);
                return Directory.Exists(Path.Combine(folder, "tier"))
                    && Directory
                        .GetFiles(Path.Combine(folder, "tier"), "*.batches", SearchOption.AllDirectories)
                        .Any(path => File.ReadAllText(path).Contains(value, StringComparison.Ordinal));
            });
        }
    }

    [Theory, MemberData(nameof(Platforms))]
    public async Task ABackup_IsRestoredWhereItWasTaken_AndOnThisMachine(string writer)
    {
        foreach (string reader in new[] { writer, Archives.Native }.Distinct())
        {
            await (await archives.ScenarioAsync(writer)).RestoreAsync(await archives.PlatformAsync(reader), archives.NewFolder());
        }
    }
}
