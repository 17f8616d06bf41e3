using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>Lists the topics by reading /brokers/topics from this silo's tree. Stateless.</summary>
[SiloLocalPlacement, GrainType("topiccatalogue")]
internal sealed class TopicCatalogueGrain(ServiceTree tree, MetadataStart start) : Grain, ITopicCatalogueGrain
{
    public async Task<IReadOnlyList<string>> List()
    {
        try
        {
            await start.Done;
        }
        catch (WrongVersionException refusal)
        {
            // This silo is about to stop, and the caller's retry reaches another.
            throw new SiloUnavailableException(refusal.Message);
        }
        return await tree.ListAsync(TopicPaths.Topics);
    }
}
