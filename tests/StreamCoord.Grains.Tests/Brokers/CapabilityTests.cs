using System.Collections.Immutable;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Capabilities;
using StreamCoord.Grains.Hosting;
using StreamCoord.Grains.Shares;
using StreamCoord.Grains.Tests.Groups;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Groups;
using StreamCoord.Shares;
using StreamCoord.TestSupport;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.Brokers;

public sealed class CapabilityTests
{
    private static readonly NodeId Other = new(2);
    private static readonly CapabilitySet Own = BrokerFeatures.Capabilities;

    [Theory]
    // What the other silo has while it runs, what it had last, whether all silos once had it, and whether it is in use.
    [InlineData(true, false, false, false, null)]
    [InlineData(false, true, true, true, "runs an older version")]
    [InlineData(null, null, false, false, "is offline")]
    [InlineData(null, false, true, false, "is offline")]
    [InlineData(null, true, false, false, null)]
    [InlineData(null, null, true, false, null)]
    [InlineData(null, null, false, true, null)]
    public void ASiloThatIsDown_CountsWithWhatItHad(bool? has, bool? had, bool isCommon, bool isInUse, string? expected)
    {
        foreach (Capability capability in Own.All)
        {
            var records = new CapabilityRecords { Common = Names(isCommon)! };
            records = had is null ? records : records with { Silos = records.Silos.Add(Other, Names(had)!) };
            records = isInUse ? records with { InUse = records.InUse.Add(capability.Name, "") } : records;

            string? obstacle = records.FindObstacle(capability.For("It"), [Other], _ => Names(has));

            Assert.True(
                expected is null ? obstacle is null : obstacle?.Contains($"broker 2 {expected}", StringComparison.Ordinal),
                obstacle
            );

            ImmutableHashSet<string>? Names(bool? isIncluded) =>
                isIncluded is null ? null
                : isIncluded.Value ? Own.Names
                : Own.Names.Remove(capability.Name);
        }
    }

    [Fact]
    public void ANewStoredSetting_DeclaresItsCapability()
    {
        Dictionary<string, string> ofTopics = TopicConfigs.All.ToDictionary(config => config.Name, config => config.Default);
        Dictionary<string, string> ofGroups = new GroupConfigs(new()).All.ToDictionary(config => config.Name, config => config.Default);

        // These many are older than all capabilities. Add a new setting to a feature's capability, and not to these numbers.
        Assert.Equal((42, 21), (ofTopics.Count - Own.OfTopic(ofTopics).Count(), ofGroups.Count - Own.OfGroup(ofGroups).Count()));
    }

    [Fact]
    public async Task AUse_IsRecordedAtOnce_AndUntilItEnds()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        CapabilityStore store = silo.Services.GetRequiredService<CapabilityStore>();
        CapabilitySurvey survey = silo.Services.GetRequiredService<CapabilitySurvey>();
        IGroupConfigGrain queue = silo.Grains.GetGrain<IGroupConfigGrain>("q");
        await queue.Alter([new(ShareConfigs.RetentionWaits, "true")], validateOnly: true);
        Assert.Empty(store.Current.InUse);

        await queue.Alter([new(ShareConfigs.RetentionWaits, "true")], validateOnly: false);
        await silo.CreateTopicAsync("t", (TopicConfigs.KeyIndex, "true"));
        Assert.Equal([SharesFeature.JobHandling.Name, Capability.KeyIndex.Name], store.Current.InUse.Keys.Order());

        await silo.DeleteTopicAsync("t");
        // As if an older silo had configured the queue.
        await store.EndUseAsync(SharesFeature.JobHandling, version: -1);
        await Poll.UntilAsync(async () =>
        {
            await survey.SurveyUsesAsync();
            return store.Current.InUse.Keys.SequenceEqual([SharesFeature.JobHandling.Name]);
        });
    }

    [Fact]
    public async Task AUseThatBeginsWhileItsRecordIsEnding_KeepsTheRecord()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        await silo.Services.GetRequiredService<MetadataStart>().Done;
        (CapabilityStore store, CapabilityGate gate) = (
            silo.Services.GetRequiredService<CapabilityStore>(),
            silo.Services.GetRequiredService<CapabilityGate>()
        );
        var later = new Capability("later", "Remove the later setting.");
        await gate.RecordAsync(later.For("It"));
        await store.AnnounceEndAsync(later);
        int version = store.Current.Ending[later.Name];

        await gate.RecordAsync(later.For("It"));
        await store.EndUseAsync(later, version);

        Assert.True(store.Current.Covers(later));
    }

    [Fact]
    public async Task AFirstUse_AndTheStartOfAnOlderSilo_DoNotBothSucceed()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        await silo.Services.GetRequiredService<MetadataStart>().Done;
        CapabilityStore store = silo.Services.GetRequiredService<CapabilityStore>();
        (CapabilityRecords read, var later) = (store.Current, new Capability("later", "Remove the later setting."));

        Assert.True(await store.TryRecordStartAsync(silo.Services.GetRequiredService<ClusterIdentity>().NodeId, [], read));

        Assert.False(await store.TryRecordUseAsync(later, read));
        await Assert.ThrowsAsync<TreeRefusedException>(() =>
            silo.Services.GetRequiredService<CapabilityGate>().RecordAsync(later.For("It"))
        );
        Assert.Empty(store.Current.InUse);
    }

    [Fact]
    public async Task ASilo_DoesNotStart_WithoutACapabilityThatIsInUse()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        await silo.Services.GetRequiredService<MetadataStart>().Done;
        await silo
            .Services.GetRequiredService<CapabilityGate>()
            .RecordAsync(new Capability("later", "Remove the later setting.").For("It"));
        await silo.Services.GetRequiredService<CapabilitySurvey>().SurveyUsesAsync();
        await silo.Services.GetRequiredService<CapabilitySurvey>().SurveyUsesAsync();

        await silo.RestartAsync();

        MissingCapabilityException refusal = await Assert.ThrowsAsync<MissingCapabilityException>(() =>
            silo.Services.GetRequiredService<MetadataStart>().Done
        );
        Assert.Matches("uses: later\\. .* Remove the later setting\\.$", refusal.Message);
        await silo.MustAsync(new DeleteOperation($"{CapabilityStore.InUse}/later"), ZNodeCaller.Service);
        await silo.RestartAsync();
        await silo.CreateTopicAsync("t");
    }
}
