#include "ctl/values/value_types.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

namespace metasrv::ctl {
namespace {

constexpr std::string_view kKeyPrefix = "__fd_";
constexpr std::string_view kTask =
    "task_id:1u task_name:2s query_text:4s comment:5s? owner:6s status:12e(0=Suspended,1=Started) created_at:14t "
    "updated_at:15t after:17s[]";

constexpr auto kStoredTypes = std::to_array<StoredType>({
    {"database_by_id", "DatabaseMeta",
     "engine:5s engine_options:6m options:4m created_on:20t updated_on:21t comment:22s drop_on:23t? "
     "gc_in_progress:29b"},
    {"db_id_list", "DbIdList", "id_list:1u[]"},
    {"table_id_list", "TableIdList", "id_list:1u[]"},
    {"datamask_id_list", "MaskpolicyTableIdList", "id_list:1u{}"},
    {"table_id_to_name", "DBIdTableName", "db_id:1u table_name:2s"},
    {"table_copied_files", "TableCopiedFileInfo", "etag:1s? content_length:2u last_modified:3t?"},
    {"materialized_view_by_source", "MVSourceBinding", "bound_source_generation:1u"},
    {"materialized_view_source_binding_version", "MVSourceBindingVersion", "current_source_generation:1u"},
    {"index_by_id", "IndexMeta",
     "table_id:1u index_type:2e(1=AGGREGATING,2=JOIN) created_on:3t dropped_on:4t? updated_on:6t? original_query:8s "
     "query:5s sync_creation:7b"},
    {"marked_deleted_table_index", "MarkedDeletedIndexMeta",
     "dropped_on:1t index_type:2e(1=AGGREGATING,2=INVERTED,3=NGRAM,4=VECTOR,5=SPATIAL)", false},
    {"marked_deleted_index", "MarkedDeletedIndexMeta",
     "dropped_on:1t index_type:2e(1=AGGREGATING,2=INVERTED,3=NGRAM,4=VECTOR,5=SPATIAL)", false},
    {"table_lvt", "LeastVisibleTime", "time:1t"},
    {"vacuum_watermark_ts", "VacuumWatermark", "time:1t"},
    {"table_lock", "LockMeta",
     "user:1s node:2s query_id:3s created_on:4t acquired_on:5t? lock_type:6e(0=TABLE) extra_info:7m"},
    {"sequence", "SequenceMeta", "create_on:1t update_on:2t comment:3s? step:5i current:6u storage_version:7u"},
    {"tag_by_id", "TagMeta", "allowed_values:1l comment:2s created_on:3t updated_on:4t? drop_on:5t?"},
    {"object_tag_ref", "ObjectTagIdRefValue", "tag_allowed_value:1s"},
    {"tag_object_ref", "EmptyProto", ""},
    {"stage_files", "StageFile", "path:1s size:2u md5:3s? last_modified:4t creator:5M(UserIdentity)? etag:6s?"},
    {"token", "QueryTokenInfo", "token_type:1e(1=Refresh,2=Session) parent:2s?"},
    {"network_policies", "NetworkPolicy",
     "name:1s allowed_ip_list:2s[] blocked_ip_list:3s[] comment:4s create_on:5t update_on:6t?"},
    {"password_policies", "PasswordPolicy",
     "name:1s min_length:2u max_length:3u min_upper_case_chars:4u min_lower_case_chars:5u min_numeric_chars:6u "
     "min_special_chars:7u min_age_days:8u max_age_days:9u max_retries:10u lockout_time_mins:11u history:12u "
     "comment:13s "
     "create_on:14t update_on:15t?"},
    {"quotas", "TenantQuota",
     "max_databases:1u max_tables_per_database:2u max_stages:3u max_files_per_stage:4u max_users:5u"},
    {"object_owners", "OwnershipInfo", "object:2O(OwnedObject) role:1s"},
    {"procedure_id_to_name", "ProcedureIdentity", "name:1s args:2s"},
    {"session", "ClientSession", ""},
    {"datamask_by_id", "DatamaskMeta", "args:7p(1) return_type:2s body:3s comment:4s? create_on:5t update_on:6t?"},
    {"mask_policy_apply_table_id", "MaskPolicyTableId", "", false},
    {"row_access_policy_by_id", "RowAccessPolicyMeta", "args:6p(1) body:2s comment:3s? create_on:4t update_on:5t?"},
    {"row_access_policy_apply_table_id", "RowAccessPolicyTableId", ""},
    // For the following types, only some of the fields are shown.
    {"table_by_id", "TableMeta",
     "schema:1N engine:6s engine_options:7m options:5m cluster_key:9s? created_on:20t updated_on:21t comment:22s "
     "drop_on:24t? statistics:23N"},
    {"catalog_by_id", "CatalogMeta", "catalog_option:2N created_on:20t"},
    {"dictionary_by_id", "DictionaryMeta",
     "source:1s schema:3N primary_column_ids:5u[] comment:6s created_on:7t updated_on:8t?"},
    {"materialized_view_definition", "MVDefinition", "original_query:1s query:2s logical_schema:3N sync_creation:4b"},
    {"users", "UserInfo", "name:1s hostname:2s auth_info:3N grants:4G option:6N created_on:11t? update_on:12t?"},
    {"roles", "RoleInfo", "name:1s grants:2G created_on:3t? update_on:4t? comment:5s?"},
    {"stages", "StageInfo",
     "stage_name:1s stage_type:2e(0=LegacyInternal,1=External,2=Internal,3=User) stage_params:3N comment:6s "
     "number_of_files:7u created_on:10t?"},
    {"udfs", "UserDefinedFunction", "name:1s description:2s"},
    {"file_formats", "UserDefinedFileFormat", "name:1s file_format_params:2N creator:3N"},
    {"connection", "UserDefinedConnection", "name:1s storage_type:2s storage_params:3x"},
    {"procedure_by_id", "ProcedureMeta",
     "arg_names:5s[] created_on:10t updated_on:11t script:13s comment:12s procedure_language:14s"},
    {"tasks", "Task", kTask},
    {"task_messages", "", "message:0O(TaskMessage)"},
});

constexpr auto kDetailedTypes = std::to_array<StoredType>({
    {"table_by_id", "TableMeta", "schema:1C statistics:23M(TableStatistics)"},
    {"dictionary_by_id", "DictionaryMeta", "schema:3C"},
    {"materialized_view_definition", "MVDefinition", "logical_schema:3C"},
    {"catalog_by_id", "CatalogMeta", "catalog_option:2O(CatalogOption)"},
    {"users", "UserInfo", "auth_info:3O(AuthInfo) option:6M(UserOption)"},
    {"stages", "StageInfo", "stage_params:3M(StageParams) file_format_params:9O(FileFormat)"},
    {"udfs", "UserDefinedFunction", "definition:0O(UdfDefinition)"},
    {"file_formats", "UserDefinedFileFormat", "file_format_params:2O(FileFormat) creator:3M(UserIdentity)"},
    {"database_id_to_name", "DatabaseNameIdent", "tenant:1s db_name:2s"},
    {"catalog_id_to_name", "CatalogNameIdent", "tenant:1s catalog_name:2s"},
});

constexpr std::string_view kBucket = "endpoint_url:1s bucket:2s root:3s credential:4h";

constexpr auto kNamedTypes = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"UserIdentity", "username:1s hostname:2s"},
    {"OwnedObject",
     "1=Database 2=Table 3=UDF 4=Stage 5=Warehouse 6=Connection 7=Sequence 8=Procedure 9=MaskingPolicy "
     "10=RowAccessPolicy"},
    {"Database", "catalog_name:1s db_id:2u"},
    {"Table", "catalog_name:1s db_id:2u table_id:3u"},
    {"UDF", "name:1s"},
    {"Stage", "name:1s"},
    {"Warehouse", "id:1s"},
    {"Connection", "name:1s"},
    {"Sequence", "name:1s"},
    {"Procedure", "procedure_id:1u"},
    {"MaskingPolicy", "policy_id:1u"},
    {"RowAccessPolicy", "policy_id:1u"},
    {"TaskMessage", "1=ExecuteTask 2=ScheduleTask 3=DeleteTask 4=AfterTask 5=DeleteTask"},
    {"Task", kTask},
    {"TableStatistics", "number_of_rows:1u data_bytes:2u"},
    {"CatalogOption", "2=Hive 3=Iceberg"},
    {"Hive", "address:1s"},
    {"Iceberg", "catalog:0O(IcebergCatalog)"},
    {"IcebergCatalog", "2=Rest 3=Hms 4=Glue"},
    {"Rest", "uri:1s warehouse:2s props:3x"},
    {"AuthInfo", "1=NoPassword 2=Password 3=JWT"},
    {"Password", "hash_value:1h"},
    {"UserOption", "flags:1u default_role:2s? network_policy:3s? password_policy:4s? disabled:5b?"},
    {"StageParams", "storage:1O(Storage)"},
    {"Storage", "1=S3 2=Fs 3=Gcs 4=Oss 5=Webhdfs 6=Obs 7=Cos"},
    {"S3", "region:1s endpoint_url:2s bucket:5s root:6s role_arn:11s access_key_id:3h secret_access_key:4h"},
    {"Fs", "root:1s"},
    {"Gcs", kBucket},
    {"Oss", kBucket},
    {"Obs", kBucket},
    {"Cos", kBucket},
    {"FileFormat", "1=Parquet 2=Csv 3=Tsv 4=Json 5=NdJson 6=Xml 7=Orc"},
    {"Csv", "headers:2u field_delimiter:3s record_delimiter:4s"},
    {"UdfDefinition", "3=Lambda 4=Server 6=Script"},
    {"Lambda", "parameters:1s[] body:2s"},
    {"Server", "address:1s handler:2s language:3s"},
    {"Script", "code:1s handler:2s language:3s"},
});

const StoredType* FindType(std::span<const StoredType> types, std::string_view key) {
  const std::size_t slash = key.find('/');
  if (!key.starts_with(kKeyPrefix) || slash == key.npos) return nullptr;
  const std::string_view segment = key.substr(kKeyPrefix.size(), slash - kKeyPrefix.size());
  const auto found = std::ranges::find(types, segment, &StoredType::segment);
  return found == types.end() ? nullptr : &*found;
}

}  // namespace

const StoredType* FindStoredType(std::string_view key) { return FindType(kStoredTypes, key); }

const StoredType* FindDetailedType(std::string_view key) { return FindType(kDetailedTypes, key); }

std::string_view FindNamedType(std::string_view name) {
  const auto found = std::ranges::find(kNamedTypes, name, [](const auto& known) { return known.first; });
  return found == kNamedTypes.end() ? std::string_view() : found->second;
}

}  // namespace metasrv::ctl
