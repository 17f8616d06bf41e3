using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Apps;

/// <summary>Refuses what an app can pass as an object, but no gateway can parse, so that the tree never meets it. Pure.</summary>
internal static class OperationCheck
{
    /// <exception cref="Client.ZNodeException">The operation is incomplete, or not one for apps.</exception>
    public static void Require(WriteOperation? operation, SessionTicket? session)
    {
        if (FindProblem(operation, session) is { } problem)
        {
            throw AppZNodes.Invalid(problem);
        }
    }

    private static string? FindProblem(WriteOperation? operation, SessionTicket? session) =>
        operation switch
        {
            CreateOperation { Acl: var acl } when acl?.All(entry => entry is { Scheme: not null, Id: not null }) != true =>
                "An ACL, one of its entries, or an entry's scheme or id is null.",
            CreateOperation { Mode: var mode } when !Enum.IsDefined(mode) => $"There is no create mode {mode}.",
            CreateOperation { Mode: CreateMode.Ephemeral or CreateMode.EphemeralSequential } when session is null =>
                "An ephemeral znode needs a session. Pass the result of GetZNodeTree().OpenSession.",
            CreateOperation { Path: not null }
            or DeleteOperation { Path: not null }
            or SetDataOperation { Path: not null }
            or CheckOperation { Path: not null }
            or CheckMissingOperation { Path: not null }
            or DeleteTreeOperation { Path: not null } => null,
            _ => "Each operation must create, set, delete or check a znode, and have a path.",
        };
}
