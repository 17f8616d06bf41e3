using StreamCoord.Api.Models;
using StreamCoord.Events;
using StreamCoord.Gateway.Http.ZNodes;
using StreamCoord.Security;
using StreamCoord.Undo;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Gateway.Http.Undo;

/// <summary>Lists and undoes changes. A caller sees those whose subjects it may describe, and undoes those that it may read.</summary>
internal sealed class UndoResource(
    IEnumerable<IUndoer> undoers,
    ZNodeRequests znodes,
    TimeProvider time,
    IFormerAcls? formerAcls = null,
    IUndoRoom? room = null
)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    public async Task<UndoList> ListAsync(HttpContext context)
    {
        string kind = RequestParameters.Choice(context, "kind", "all", SubjectKinds.Topic, SubjectKinds.Group, SubjectKinds.ZNode);
        string? path = RequestParameters.Query(context, "path");
        if (path is not null)
        {
            kind =
                path is ['/', ..] && kind is "all" or SubjectKinds.ZNode
                    ? SubjectKinds.ZNode
                    : throw new RequestException(GatewayErrors.InvalidRequest("'path' must begin with '/', and finds only znodes."));
        }
        List<UndoableChange> changes = [];
        List<string> gaps = [];
        foreach (IUndoer undoer in undoers.Where(each => kind == "all" || each.Kind == kind))
        {
            try
            {
                changes.AddRange((await ListAsync(context, undoer, path)).Select(mistake => Show(context, undoer, mistake)));
                gaps.AddRange(path is null && undoer.Omission is { } omission ? [omission] : []);
            }
            catch (RequestException failure) when (failure.Error.Status == StatusCodes.Status503ServiceUnavailable)
            {
                gaps.Add(failure.Error.Detail);
            }
        }
        return new([.. changes.OrderByDescending(change => change.Timestamp)], gaps)
        {
            Room = room?.Measure() is var (topics, partitions) ? new(topics, partitions) : null,
        };
    }

    public Task<UndoPlan> PlanAsync(HttpContext context) => PrepareAsync(context, _ => Task.CompletedTask);

    public Task<UndoPlan> RunAsync(HttpContext context) =>
        PrepareAsync(context, undo =>
            undo.Overwrites is { } newer && RequestParameters.Choice(context, "overwrite", "false", "true") == "false"
                ? throw new RequestException(GatewayErrors.ConditionFailed($"{newer} To confirm that, add overwrite=true."))
                : undo.RunAsync()
        );

    public async Task PurgeAsync(HttpContext context)
    {
        (IUndoer undoer, Mistake mistake) = await FindAsync(context);
        RequireTopics(context, AclOperation.Delete, mistake);
        await RequireFormerAsync(context, AclOperation.Delete, undoer, mistake);
        await undoer.PurgeAsync(mistake);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    // The author and its address come from the audit log, so they need that log's right.
    private static UndoableChange Show(HttpContext context, IUndoer undoer, Mistake mistake) =>
        new(
            mistake.Id,
            new(undoer.Kind, mistake.Name),
            mistake.Description,
            mistake.AtMs,
            mistake.UntilMs,
            mistake.By is { } by && context.AllowsCluster(AclOperation.Describe) ? HttpOrigins.ToActor(by) : null
        );

    private static void RequireTopics(HttpContext context, AclOperation operation, Mistake mistake)
    {
        foreach (string topic in mistake.Topics)
        {
            context.RequireTopic(operation, topic);
        }
    }

    private async Task RequireFormerAsync(HttpContext context, AclOperation operation, IUndoer undoer, Mistake mistake)
    {
        if (
            undoer.Kind == SubjectKinds.Topic
            && formerAcls is not null
            && context.Features.Get<HttpCaller>() is { } caller
            && await formerAcls.FindAsync(mistake.Id) is { } acls
            && !Authorizer.Admits(acls, caller.Options, caller.Requester, operation, AclResourceType.Topic, mistake.Name, isAsked: true)
        )
        {
            throw caller.Refuse(
                ErrorCode.TopicAuthorizationFailed,
                $"the deleted topic '{mistake.Name}', which needs {operation} by the ACLs that it had. Ask its former owner or a super user"
            );
        }
    }

    private async Task<UndoPlan> PrepareAsync(HttpContext context, Func<PreparedUndo, Task> then)
    {
        (IUndoer undoer, Mistake mistake) = await FindAsync(context);
        string? name = RequestParameters.Query(context, "as");
        mistake = mistake with { SinceMs = RequestParameters.OptionalTime(context, "since") };
        if (mistake.SinceMs is not null && undoer.Kind != SubjectKinds.ZNode)
        {
            throw new RequestException(GatewayErrors.InvalidRequest($"The change of a {undoer.Kind} is undone whole. Leave out 'since'."));
        }
        RequireTopics(context, AclOperation.Read, mistake);
        await RequireFormerAsync(context, AclOperation.Read, undoer, mistake);
        if (undoer.Kind == SubjectKinds.Topic)
        {
            // Under another name, the topic is moved, so a mere reader would take it from its owner.
            context.RequireCreation(mistake.Name);
            context.RequireCreation(name ?? mistake.Name);
        }
        else if (undoer.Kind == SubjectKinds.Group && name is not null && name != mistake.Name)
        {
            throw new RequestException(GatewayErrors.InvalidRequest("Offsets return to their own group. Leave out 'as'."));
        }
        else if (undoer.Kind == SubjectKinds.Group)
        {
            context.RequireGroup(AclOperation.Read, mistake.Name);
        }
        try
        {
            PreparedUndo undo = await undoer.PrepareAsync(mistake, name, await znodes.CallerAsync(context), context.RequestAborted);
            if (undoer.Kind == SubjectKinds.Topic)
            {
                context.RequireCreation(undo.Name);
            }
            await then(undo);
            return new(Show(context, undoer, mistake), undo.Name, undo.Effects, undo.Overwrites) { Since = mistake.SinceMs };
        }
        catch (CopyRefusedException refusal)
        {
            throw new RequestException(ZNodeErrors.Of(refusal.Error, refusal.Message));
        }
        catch (IOException failure)
        {
            throw new RequestException(GatewayErrors.Unavailable(failure.Brief()));
        }
    }

    private async Task<(IUndoer, Mistake)> FindAsync(HttpContext context)
    {
        string id = RequestParameters.Route(context, "id");
        return
            undoers.FirstOrDefault(each => id.StartsWith(each.Kind[0])) is { } undoer
            && (await ListAsync(context, undoer, id)).FirstOrDefault(each => each.Id == id) is { } mistake
            ? (undoer, mistake)
            : throw new RequestException(
                GatewayErrors.NotFound(
                    $"There is no change '{id}' to undo. It may have been undone, purged or expired. 'streamcoord undo' lists the ids."
                )
            );
    }

    private async Task<IEnumerable<Mistake>> ListAsync(HttpContext context, IUndoer undoer, string? sought)
    {
        ZNodeCaller caller = await znodes.CallerAsync(context);
        using var limit = new CancellationTokenSource(Patience, time);
        try
        {
            IReadOnlyList<Mistake> all = await (
                sought is null ? undoer.ListAsync(caller, limit.Token) : undoer.SearchAsync(sought, caller, limit.Token)
            );
            return all.Where(mistake =>
                mistake.Topics.All(topic => context.AllowsTopic(AclOperation.Describe, topic))
                && (undoer.Kind != SubjectKinds.Group || context.AllowsGroup(AclOperation.Describe, mistake.Name))
            );
        }
        catch (Exception failure) when (failure.IsUnavailable() || failure is IOException or OperationCanceledException)
        {
            string reason = failure is OperationCanceledException ? "Their history was not read in time." : failure.Brief();
            throw new RequestException(
                GatewayErrors.Unavailable($"The changes of {undoer.Kind}s cannot be listed now. {reason} Try again.")
            );
        }
    }
}
