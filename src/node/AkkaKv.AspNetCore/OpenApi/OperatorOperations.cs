using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Serving.Overview;
using static AkkaKv.AspNetCore.OpenApi.Schemas;

namespace AkkaKv.AspNetCore.OpenApi;

/// <summary>Describes the requests of operators: the node, members, backups and users.</summary>
internal static class OperatorOperations
{
    private static HttpJson Bodies => PlainJson.Bodies;

    public static void Describe(ApiDocument api)
    {
        DescribeNode(api);
        DescribeMembers(api);
        DescribeBackups(api);
        DescribeUsers(api);
        DescribeDashboard(api);
    }

    private static void DescribeNode(ApiDocument api)
    {
        api.Tag = "Node";
        api.Add("GET /", "welcome", "Show requests to try").Public().Returns(Bodies.WelcomeBody).As("text/plain", Text()).AndHead();
        api.Add("GET /alive", "alive", "Probe the process").Public().Returns(Bodies.AliveBody).AndHead();
        api.Add("GET /ready", "ready", "Probe the readiness").Public().Returns(Bodies.NodeHealth).Fails(429)
            .Returns(503, "The node is not ready.", "Retry-After").As(Bodies.NodeHealth).AsProblem().AndHead();
        api.Add("GET /metrics", "metrics", "Read the metrics").Note("Only AkkaKv's own server has this route.")
            .Returns(200, "For Prometheus.").As("text/plain", Text()).AndHead();
        api.Add("GET /cluster/report", "getReport", "Read the whole report").Returns(Bodies.ReportBody).AndHead();
        api.Add("GET /cluster/hints", "getHints", "Count the hints").Returns(Bodies.HintsBody).AndHead();
        api.Add("GET /cluster/tombstones", "getTombstones", "Count the tombstones").Returns(Bodies.TombstonesBody).AndHead();
        api.Add("GET /cluster/repair", "getRepair", "Follow the last repair").Returns(Bodies.RepairBody).AndHead();
        api.Add("POST /cluster/repair", "startRepair", "Start a repair").Returns(202, "The repair runs.").As(Bodies.RepairBody);
        api.Add("GET /cluster/purge", "getLastPurge", "Show the latest purge of each member").Returns(OverviewJson.Default.PurgeStatus);
        api.Add("GET /cluster/purge/{id}", "getPurge", "Follow a purge of all members").Returns(OverviewJson.Default.PurgeStatus);
        api.Add("POST /cluster/purge", "startPurge", "Remove deleted values from the files of all members")
            .Returns(202, "The purge runs.").As(OverviewJson.Default.PurgeStatus);
    }

    private static void DescribeMembers(ApiDocument api)
    {
        api.Tag = "Members";
        api.Add("GET /cluster/members", "getMembers", "List the members with their health").Returns(Bodies.MembersBody).AndHead();
        api.Add("GET /cluster/ring", "getRing", "List the owners of all partitions").Returns(Bodies.RingInfo).AndHead();
        api.Add("GET /cluster/changes", "getChanges", "Follow the changes of members").Returns(200, "The request has succeeded.")
            .As(Operation.Json, api.Schemas.ObjectOf(Bodies.ClusterStatus, "ChangesBody")).AndHead();
        api.Add("GET /cluster/plan", "getPlan", "Preview the staged changes").Returns(Bodies.ChangePlanInfo).Fails(409).AndHead();
        Change("POST /cluster/changes", "stageChange", "Stage a change").Takes(Bodies.ChangeOrder, """{"kind":"leave","node":"n4"}""")
            .Note($"`kind` is one of {string.Join(", ", EnumText.All<ChangeKind>())}.");
        Change("DELETE /cluster/changes", "unstageChange", "Remove a staged change").Takes(Bodies.ChangeOrder, """{"node":"n4"}""");
        Change("POST /cluster/commit", "commit", "Start the changes of a plan").Takes(Bodies.CommitOrder, """{"epoch":7}""");
        Change("POST /cluster/abort", "abort", "Remove or revert the changes").Takes(Bodies.AbortOrder, "{}");
        Change("POST /cluster/without-majority", "setWithoutMajority", "Choose what commands do without a majority")
            .Takes(Bodies.MajorityOrder, """{"rule":"refuse"}""").Note("`rule` is one of refuse, accept, default.");
        api.Add("GET /cluster/refound", "planRefounding", "Plan to found the cluster again").Returns(OverviewJson.Default.RefoundState);
        api.Add("POST /cluster/refound", "refound", "Give such a plan to this survivor").Fails(409)
            .Takes(OverviewJson.Default.RefoundOrder, """{"configuration":"BA=="}""").Returns(OverviewJson.Default.RefoundState);
        api.Add("POST /cluster/join", "join", "Request to join").Note("A new node sends this request itself.").Fails(409)
            .Takes(Bodies.JoinOrder, """{"cluster":"shop","member":{"name":"n4","endpoint":"10.0.0.4:7101"}}""").Returns(Bodies.JoinBody);

        Operation Change(string request, string id, string summary) => api.Add(request, id, summary).Returns(Bodies.OrderBody).Fails(409);
    }

    private static void DescribeBackups(ApiDocument api)
    {
        api.Tag = "Backups";
        api.Add("GET /cluster/keys", "scanKeys", "List all keys, also deleted ones").With("query", "bucket", "cursor")
            .Returns(Bodies.KeysBody);
        api.Add("POST /cluster/floors", "raiseFloors", "Continue the versions and ids of a lost cluster").Returns(Bodies.FloorsReceipt)
            .Note("`akkakv restore` sends this. It cannot be undone. `nowMillis` must be within 10 minutes of the node's clock.").Fails(409)
            .Takes(Bodies.FloorsOrder, """{"round":5,"counter":10001,"seenMillis":1767225600000,"nowMillis":1767225600000}""");
        api.Add("POST /cluster/backup", "relayBackup", "Pass a step of a backup on to members").Returns(Bodies.BackupReceipt)
            .Note("`akkakv backup` sends this. `cut` opens checkpoints of one instant. Only nodes may send `pause` and `resume`.")
            .Takes(Bodies.BackupOrder, """{"action":"probe","members":[]}""").Fails(404).Fails(409);
        api.Add("POST /cluster/checkpoints", "openCheckpoint", "Open a checkpoint").Returns(Bodies.CheckpointInfo).Fails(404);
        api.Add("GET /cluster/checkpoints/{id}/{file}/{offset}", "readCheckpoint", "Read a file of a checkpoint").Fails(404)
            .Returns(200, "Up to 1 MiB; empty when only zeros follow.").As("application/octet-stream", Text("binary"));
        api.Add("DELETE /cluster/checkpoints/{id}", "closeCheckpoint", "Close a checkpoint").Returns(Bodies.CheckpointInfo).Fails(404);
    }

    private static void DescribeDashboard(ApiDocument api)
    {
        (api.Tag, OverviewJson bodies) = ("Dashboard", OverviewJson.Default);
        api.Add("GET /ui/{path}", "getDashboardFile", "Load the dashboard").Public().Fails(404, 429)
            .Returns(200, "The file.", "ETag", "X-Content-Type-Options").As("*/*", Text("binary"));
        api.Add("GET /security/session", "getSession", "Check the credentials, if any").Public().Returns(Bodies.SessionBody);
        api.Add("GET /cluster/overview", "getOverview", "Show the whole cluster")
            .Returns(200, "An overview, or by `Accept` one every 2 s.").As(bodies.ClusterOverview).As("text/event-stream", Text());
        api.Add("GET /cluster/history", "getHistory", "Show the load of the last five minutes").Returns(MemberJson.Default.LoadHistory);
        api.Add("GET /cluster/replicas/{bucket}", "getReplicas", "Show the versions of a key on each owner").Note("`key` is required.")
            .Query(KvQueryScope.Placement).Returns(MemberJson.Default.KeyReplicas);
        Act("POST /cluster/members/{member}/repair", "repairMember", "Start the repair of a member");
        Act("POST /cluster/members/{member}/drain", "drainMember", "Make a member report that it is not ready");
        Act("DELETE /cluster/members/{member}/drain", "endDrain", "End the drain of a member");

        void Act(string request, string id, string summary) => api.Add(request, id, summary).Returns(bodies.ActionReceipt).Fails(409);
    }

    private static void DescribeUsers(ApiDocument api)
    {
        (api.Tag, AccessJson bodies) = ("Users", AccessJson.Default);
        api.Add("GET /security", "getAccess", "List users, roles and tokens").Returns(bodies.AccessSummary).Fails(409);
        api.Add("POST /security", "changeAccess", "Change a user, a role or a token").Returns(bodies.AccessChanged).Fails(409)
            .Takes(bodies.AccessChange, """{"action":"set-role","name":"readers","grants":["read"]}""");
        api.Add("POST /security/login", "login", "Exchange a password for a token").Returns(bodies.AccessChanged).Fails(409);
        api.Add("POST /security/restore", "restoreAccess", "Restore users and revocations").Returns(bodies.AccessRestored).Fails(409)
            .Note("`akkakv restore` sends the document that a backup holds.").Takes(Operation.Json, new() { ["type"] = "object" }, "{}");
        api.Add("GET /security/whoami", "whoAmI", "Show the user and its grants").Returns(bodies.NamedGrants);
    }
}
