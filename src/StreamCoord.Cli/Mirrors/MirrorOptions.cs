using System.CommandLine;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Arguments;

namespace StreamCoord.Cli.Mirrors;

/// <summary>The flags that say where a mirror's source is, and what to copy.</summary>
internal static class MirrorOptions
{
    private static readonly ConnectionOptions Source = new("source", "STREAMCOORD_SOURCE_PASSWORD");
    private static readonly Option<string[]> Topics = new("--topic")
    {
        Description = "A name or regular expression. Can be repeated. Default: all.",
    };
    private static readonly Option<string[]> Excluded = new("--exclude") { Description = "Topics to leave out, in the same form." };
    private static readonly Option<string[]> ZNodes = new("--znodes")
    {
        Description = "A subtree of a StreamCoord source. Can be repeated.",
    };
    private static readonly Option<bool?> Groups = new("--groups") { Description = "Whether group offsets follow. Default true." };
    private static readonly Option<bool?> Acls = new("--acls") { Description = "Whether ACLs follow. Default true." };
    private static readonly Option<long?> Throttle = Flags.Size("--throttle", "The most to copy per second and silo; 0 for no limit.");

    public static Command AddTo(Command command)
    {
        Array.ForEach<Option>([.. Source.All, Topics, Excluded, ZNodes, Groups, Acls, Throttle], command.Add);
        return command;
    }

    public static async Task<MirrorDefinition> ReadAsync(Invocation call, bool needsSource)
    {
        return new MirrorDefinition(
            await Source.ReadAsync(call, needsSource),
            List(Topics),
            List(Excluded),
            List(ZNodes),
            call.Value(Groups),
            call.Value(Acls),
            call.Value(Throttle)
        );

        // An empty value clears the list.
        string[]? List(Option<string[]> option) =>
            call.Value(option) is [_, ..] values ? [.. values.Where(value => value.Length > 0)] : null;
    }
}
