using StreamCoord.Grains.Brokers;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Topics;

/// <summary>
/// Remembers whether a topic's replication factor was chosen or is the default. A topic with the default gets more replicas when the
/// cluster grows, and any other keeps what it has. Stateless and thread-safe.
/// </summary>
/// <remarks>Each record is an empty znode named <c>topic id:origin</c>, so that one listing reads all of them.</remarks>
internal sealed class FactorOrigins(ServiceTree tree)
{
    private const string Root = "/streamcoord/factors";
    private const string Chosen = "chosen";
    private const string Default = "default";

    /// <summary>Returns the writes that record an origin, so that they can be part of the topic's creation.</summary>
    public static WriteOperation[] Record(TopicId topicId, bool isChosen) => [Ensure(Root), Ensure(PathOf(topicId, isChosen))];

    public async Task RecordAsync(TopicId topicId, bool isChosen) =>
        Require(await tree.RequestAsync(ZNodeCaller.Service, new MultiOperation(Record(topicId, isChosen))));

    /// <summary>Returns whether each topic's factor was chosen. It omits the topics whose origin is unknown.</summary>
    public async Task<Dictionary<TopicId, bool>> ReadAsync() =>
        (await tree.ListAsync(Root))
            .Select(name => name.Split(':'))
            .GroupBy(parts => new TopicId(Guid.Parse(parts[0])), parts => parts[1])
            .ToDictionary(origins => origins.Key, origins => origins.Any(origin => origin != Default));

    public async Task ForgetAsync(TopicId topicId)
    {
        foreach (bool isChosen in (bool[])[false, true])
        {
            if (
                await tree.RequestAsync(ZNodeCaller.Service, new DeleteOperation(PathOf(topicId, isChosen))) is
                { Error: not ZNodeError.NoNode } reply
            )
            {
                Require(reply);
            }
        }
    }

    private static string PathOf(TopicId topicId, bool isChosen) => $"{Root}/{topicId}:{(isChosen ? Chosen : Default)}";

    private static CreateOperation Ensure(string path) => new(path, null, AclEntry.ReadOnly, MayExist: true);

    private static void Require(ZNodeReply reply)
    {
        if (!reply.IsOk)
        {
            throw new TreeRefusedException($"{Root} could not be changed: {reply.Error}: {reply.Message}");
        }
    }
}
