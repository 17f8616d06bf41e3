using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace StreamCoord.Gateway.Http.Undo;

/// <summary>The routes that list, undo and purge changes.</summary>
internal static class UndoRoutes
{
    private const string Tag = "Undo";
    private const string One = "/v1/undo/{id}";

    private static readonly ApiParameter NewName = new("as", ParameterKind.Text, "Another name for a topic, or path for a subtree.");
    private static readonly ApiParameter Since = new(
        "since",
        ParameterKind.Number,
        "Only the znodes deleted from this time on, in milliseconds since 1970."
    );

    public static void AddUndoRoutes(this IServiceCollection services) => services.AddOnDemand<UndoResource>();

    public static void MapUndoRoutes(this IEndpointRouteBuilder routes)
    {
        routes.MapQuery(
            "/v1/undo",
            context => context.WithEvents<UndoResource>().ListAsync(context),
            Tag,
            "List what can be undone, newest first",
            new ApiParameter("kind", ParameterKind.Text, "Only topic, group or znode."),
            new ApiParameter(
                "path",
                ParameterKind.Text,
                "Only the deletions of this znode or its ancestors, however many others have followed."
            )
        );
        routes.MapQuery(One, context => context.WithEvents<UndoResource>().PlanAsync(context), Tag, "Preview an undo", NewName, Since);
        routes.MapModel(
            "POST",
            One,
            context => context.WithEvents<UndoResource>().RunAsync(context),
            Tag,
            "Undo a change",
            new CallerNeeded(),
            NewName,
            Since,
            new ApiParameter("overwrite", ParameterKind.Flag, "true also replaces newer offsets.")
        );
        routes.Map(
            "DELETE",
            One,
            context => context.WithEvents<UndoResource>().PurgeAsync(context),
            Tag,
            "Purge a deleted topic",
            new CallerNeeded(),
            new ApiAnswer(StatusCodes.Status204NoContent, null, "Its records are deleted.")
        );
    }
}
