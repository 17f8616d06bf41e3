namespace StreamCoord.Cli;

/// <summary>
/// Rewrites what users of rpk, kcat and zkCli type as this tool's commands. Only a line that would be refused is changed, and the help
/// stays short. Pure.
/// </summary>
internal static class Habits
{
    public static string[] Translate(string[] line) =>
        line switch
        {
            ["--url" or "--user" or "--cacert" or "--output" or "-o", _, .. var rest] => [.. line[..2], .. Translate(rest)],
            ["topic" or "group" or "schema" or "znode" or "session" or "user" or "acl" or "quota" or "queue", .. var rest] => Translate([
                $"{line[0]}s",
                .. rest,
            ]),
            ["topics" or "groups" or "schemas" or "sessions" or "users" or "acls" or "quotas" or "queues", "ls", .. var rest] =>
            [
                line[0],
                "list",
                .. rest,
            ],
            ["topics" or "groups" or "schemas" or "znodes" or "users", "rm", .. var rest] => [line[0], "delete", .. rest],
            ["topics", "produce" or "consume", ..] => Translate(line[1..]),
            ["mirrors", .. var rest] => Translate(["mirror", .. rest]),
            ["mirror", "list" or "ls" or "describe", .. var rest] => ["mirror", "status", .. rest],
            ["topics", "alter-config", .. var rest] => ["topics", "alter", .. rest],
            ["cluster", "info" or "health", .. var rest] => ["cluster", "status", .. rest],
            ["get", .. var rest] when NamesZNode(rest) => ["znodes", .. line],
            ["ls" or "set" or "stat" or "create" or "delete" or "deleteall" or "getAcl" or "setAcl", ..] => ["znodes", .. line],
            ["-C" or "consume", .. var rest] =>
            [
                "consume",
                .. WithoutTopicFlag(rest.Select((word, i) => IsOffsetFlag(rest[i..]) ? "--offset" : word)),
            ],
            ["-P" or "produce", .. var rest] => ["produce", .. WithoutTopicFlag(rest)],
            ["-L", .. var rest] => ["topics", "describe", .. WithoutTopicFlag(rest)],
            _ => line,
        };

    // The first argument is a path, which no topic's name can be.
    private static bool NamesZNode(string[] words) =>
        words switch
        {
            [['/', ..], ..] or ["--stat" or "-s", ..] => true,
            ["--history" or "--readable" or "--decode", ..] => false,
            [['-', ..] option, .. var rest] when option is "--" or "--kerberos" || option.AsSpan().ContainsAny('=', ':') => NamesZNode(
                rest
            ),
            [['-', ..], _, .. var rest] => NamesZNode(rest),
            _ => false,
        };

    // Here, -o otherwise selects the output format.
    private static bool IsOffsetFlag(string[] words) => words is ["-o", not ("text" or "json"), ..];

    private static IEnumerable<string> WithoutTopicFlag(IEnumerable<string> words) => words.Where(word => word is not ("-t" or "--topic"));
}
