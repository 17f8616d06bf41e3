using System.CommandLine;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Commands;

/// <summary>Commands that explain the state of a group, topic or session, or a user's access.</summary>
internal static class ExplainCommands
{
    private static readonly Argument<string> Name = new("name") { Description = "Its name or id." };
    private static readonly Argument<string> User = new("user") { Description = "The user, such as alice." };
    private static readonly Argument<string> Operation = new("operation") { Description = "Such as read, write or alter_configs." };
    private static readonly Argument<string> Type = new("type")
    {
        Description = "topic, group, transactional_id, subject, subtree, user, delegation_token or cluster.",
    };
    private static readonly Argument<string?> Resource = new("resource")
    {
        Description = "The resource's name. Not needed for the cluster.",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private static readonly Option<string?> Host = new("--host") { Description = "The client's address." };
    private static readonly Option<string?> Roles = new("--roles") { Description = "The roles in its token, separated by commas." };

    public static CommandGroup All() =>
        new(
            "explain",
            "Explain why something is in its current state.",
            [
                (new Command("group", "Explain a group's lag and rebalances.") { Name }, call => ExplainAsync(call, GroupApi.Explain)),
                (new Command("topic", "Explain unavailable replicas and local bytes.") { Name }, call =>
                    ExplainAsync(call, TopicApi.Explain)
                ),
                (new Command("session", "Explain why a session ended.") { Name }, call => ExplainAsync(call, SessionApi.Explain)),
                (
                    new Command("access", "Show the ACL or role that decides a request.") { User, Operation, Type, Resource, Host, Roles },
                    AccessAsync
                ),
            ]
        );

    private static Task<int> ExplainAsync(Invocation call, Func<string, ApiRoute<Explanation>> route) =>
        call.ShowAsync(route(call.Value(Name)), Lines);

    private static Task<int> AccessAsync(Invocation call) =>
        call.ShowAsync(
            AccessApi.Explain(
                call.Value(User),
                call.Value(Operation),
                resourceType: call.Value(Type),
                resourceName: call.Value(Resource),
                host: call.Value(Host),
                roles: call.Value(Roles)
            ),
            Lines
        );

    private static IEnumerable<string> Lines(Explanation why) =>
        [
            why.Summary,
            .. why.Evidence.Select(fact => $"  {fact}"),
            .. why.Events.Select(decision => $"{ModelOutput.Time(decision.Timestamp)} {decision.Message}"),
        ];
}
