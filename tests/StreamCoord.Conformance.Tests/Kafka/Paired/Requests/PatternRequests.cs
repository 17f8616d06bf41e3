using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Conformance.Tests.Kafka.Paired.Requests;

/// <summary>Requests with random patterns in RE2's syntax, from a user who is denied some topics.</summary>
internal static class PatternRequests
{
    public const string Principal = $"User:{Apache.KafkaBroker.User}";

    private const sbyte Topic = 2;
    private const sbyte Literal = 3;
    private const sbyte Describe = 8;
    private const sbyte Denied = 2;

    // Names are mostly a letter and a digit, so a pattern is mostly one entry of each of these.
    private static readonly string[] Letters =
    [
        .. @"t [T-U] . \w \W \D \S [s-u] [^a-s] []t] [[:alpha:]] [[:^lower:]] [[:upper:][:digit:]] \pL \p{Lu} \p{^L}".Split(' '),
        // After (?i), RE2 and the silo let this class match both cases, but RE2/J 1.7 does not.
        @"(?-i:\P{Ll})",
        .. @"\Qt\E \x74 \x{e9} \164 (?i)T (?i:É) (?i)[^T] (?i:\p{Lu}) (?P<letter>t) (?:t|é)".Split(' '),
        .. @"\bt \Bt ^t (?m:^)t [t-[u]] (?U)\w+".Split(' '),
    ];

    private static readonly string[] Digits =
    [
        .. @"0 1 [01] [^0] \d [[:digit:]] [[:xdigit:]] \pN [\d-] \Q.\E3 \Q.3\E \.\d \s\d \n^5 (?m:$\n^)5 (?s:.)5 .5 \W\b\d".Split(' '),
        .. @".* .+ (|0|1) 0$ 1\z \d\b \d\B [[:punct:][:space:]]+\d \_ 0{,1} 0{x (?-i)1".Split(' '),
    ];

    private static readonly string[] Repetitions = "? * + *? ?? {0} {1} {2} {0,1} {1,} {1,50}".Split(' ');

    private static readonly string[] Faults =
    [
        .. @"( ) [ [b-a] [[:unheard:]] ** {2}+ {1001} {2,1} \1 \8 \Z \C \E \e \u0074 \xg \x{} \p{Unheard} [\b] [a-\d]".Split(' '),
        .. "(?=t) (?<!t) (?>t) (?#t) (?x) (?i-) (?P<>t) (?P<a-b>t) (?P=a) (*) |+".Split(' '),
    ];

    /// <summary>
    /// Kafka resolves a group's patterns only every 10 seconds, so each join has a group of its own. Its pattern matches at least the kept
    /// topic, which shows when Kafka has resolved it.
    /// </summary>
    public static readonly RequestKind Subscribe = RequestKind
        .Change(draw => new ConsumerGroupHeartbeatRequest
        {
            GroupId = draw.Name($"p{draw.Below(int.MaxValue)}"),
            MemberId = "a",
            RebalanceTimeoutMs = Draw.TimeoutMs,
            SubscribedTopicRegex = draw.Name($"(?:{Draw.KeptTopic}|{(draw.Chance(30) ? "t." : Pattern(draw))})"),
            TopicPartitions = [],
        })
        .From(1);

    public static readonly RequestKind Init = RequestKind.Change(draw => new InitProducerIdRequest
    {
        TransactionalId = draw.Name(draw.Of("t0", "t1", "T1", "é0", "t.3", "É 4", "t\n5", "t_")),
        TransactionTimeoutMs = Draw.TimeoutMs,
    });

    public static readonly RequestKind List = RequestKind
        .Read(draw => new ListTransactionsRequest { TransactionalIdPattern = draw.Name($"(?:{Pattern(draw)})") })
        .From(2);

    public static readonly RequestKind Deny = RequestKind.Change(draw => new CreateAclsRequest
    {
        Creations =
        [
            new()
            {
                ResourceType = Topic,
                ResourceName = draw.Topic(),
                ResourcePatternType = Literal,
                Principal = Principal,
                Host = "*",
                Operation = Describe,
                PermissionType = Denied,
            },
        ],
    });

    public static readonly RequestKind Allow = RequestKind.Change(draw => new DeleteAclsRequest
    {
        Filters =
        [
            new()
            {
                ResourceTypeFilter = Topic,
                ResourceNameFilter = draw.Topic(),
                PatternTypeFilter = Literal,
                PrincipalFilter = Principal,
                Operation = Describe,
                PermissionType = Denied,
            },
        ],
    });

    // At most one fault, since two parentheses could end the group that keeps the pattern within the sequence's names.
    private static string Pattern(Draw draw)
    {
        IEnumerable<string> others = Enumerable.Range(0, draw.Mostly(0, 40, 200)).Select(number => $"orders-of-region-{number}-v1");
        IEnumerable<string> choices = Enumerable.Range(0, draw.Of(1, 2, 3)).Select(_ => Part(draw, Letters) + Part(draw, Digits));
        return string.Join('|', others.Concat(choices)) + (draw.Chance(15) ? draw.Of(Faults) : "");
    }

    private static string Part(Draw draw, string[] choices) =>
        draw.Below(6) switch
        {
            0 => $"({draw.Of(choices)}|{draw.Of(choices)}){draw.Of(Repetitions[..^1])}",
            1 => draw.Of(choices) + draw.Of(Repetitions),
            _ => draw.Of(choices),
        };
}
