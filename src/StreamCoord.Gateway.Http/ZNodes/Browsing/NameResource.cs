using StreamCoord.Api.Models;
using StreamCoord.Events;
using StreamCoord.Gateway.Http.Schemas;
using StreamCoord.Groups;
using StreamCoord.Schemas;
using StreamCoord.Security;
using StreamCoord.Shares;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>Finds the topics, groups, subjects, sessions and znodes that the caller may see, by a part of their name.</summary>
internal sealed class NameResource(
    IGrainFactory grains,
    HeardTopics topics,
    ITreeInspector tree,
    ICoordination coordination,
    ZNodeRequests requests,
    TimeProvider time,
    ISchemaRegistry? registry = null
)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private static readonly string[] ServiceFolders = ["/brokers/topics/", "/config/topics/", "/config/groups/", "/streamcoord/"];

    public async Task<Page<Subject>> ListAsync(HttpContext context)
    {
        var query = ListQuery.Of(context);
        ZNodeCaller caller = await requests.CallerAsync(context);
        IReadOnlyCollection<string> names = await topics.ListAsync(grains.GetGrain<ITopicCatalogueGrain>(0).List);
        IReadOnlyList<LiveSession> sessions =
            coordination.IsServing && context.AllowsCluster(AclOperation.Describe) ? await tree.ListSessionsAsync() : [];
        IReadOnlyList<string> paths = await tree.SearchAsync(caller, "/", query.Filter, TreeResource.MatchesMax, context.RequestAborted);
        Subject[] found =
        [
            .. Of(SubjectKinds.Topic, names.Where(topic => context.AllowsTopic(AclOperation.Describe, topic))),
            .. Of(
                SubjectKinds.Group,
                (await ListGroupsAsync()).Where(group =>
                    ShareIds.QueueOf(group) is null && context.AllowsGroup(AclOperation.Describe, group)
                )
            ),
            .. Of(SubjectKinds.Schema, registry?.Current.Subjects.Keys.Where(context.MayRead) ?? []),
            .. Of(SubjectKinds.Session, sessions.Select(session => session.Id.ToString())),
            // The service's znodes repeat the names of topics and groups, so they are found only by a path.
            .. Of(SubjectKinds.ZNode, paths.Where(path => query.Filter?.Contains('/') == true || !IsOfService(path))),
        ];
        return query.Apply(found, subject => subject.Name);

        // The shortest name is the closest match.
        IEnumerable<Subject> Of(string kind, IEnumerable<string> all) =>
            all.Where(query.Matches)
                .OrderBy(name => name.Length)
                .ThenBy(name => name, StringComparer.Ordinal)
                .Select(name => new Subject(kind, name));
    }

    private static bool IsOfService(string path) => Array.Exists(ServiceFolders, folder => path.Contains(folder, StringComparison.Ordinal));

    private async Task<IEnumerable<string>> ListGroupsAsync()
    {
        try
        {
            return (await grains.GetGrain<IGroupCatalogueGrain>(0).List().WaitAsync(Timeout, time)).Groups.Select(group => group.GroupId);
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            // The other names are still useful while a coordinator is unreachable.
            return [];
        }
    }
}
